/** What a simulated pass of a Go program does not cover. It fits one line of `test`, which shows no other advice. */
export const raceGapText = 'The simulation cannot see data races: use `go run -race` and `campaign`.'
