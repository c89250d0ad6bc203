/** What a simulated pass of a Go program does not cover. It includes its remedy, because `test` shows no other advice. */
export const raceGapText = 'The simulation cannot see data races: write `go run -race` in `start`.'
