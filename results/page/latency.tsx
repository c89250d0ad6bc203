/** A chart of the latency of all ops, with the faults as bands. Dragging over it chooses the time that the lanes show. */
import { useEffect, useRef } from 'preact/hooks'
import uPlot from 'uplot'
import 'uplot/dist/uPlot.min.css'
import type { Op, PageData } from '../report/data.ts'
import { duration } from '../report/figures.ts'

const height = 200

interface Props {
  readonly data: PageData
  readonly fromUs: number
  readonly toUs: number
  onPick(fromUs: number, toUs: number): void
}

export function Latency({ data, fromUs, toUs, onPick }: Props) {
  const place = useRef<HTMLDivElement>(null)
  const chart = useRef<uPlot>(undefined)
  const mark = useRef(() => {})
  mark.current = () => {
    const plot = chart.current
    if (plot === undefined) return
    const [left, right] = [plot.valToPos(fromUs / 1e6, 'x'), plot.valToPos(toUs / 1e6, 'x')]
    plot.setSelect({ left, width: right - left, top: 0, height: plot.over.clientHeight }, false)
  }
  useEffect(() => {
    const element = place.current
    if (element === null) return
    const pick = (plot: uPlot) => {
      const { left, width } = plot.select
      if (width > 0) onPick(plot.posToVal(left, 'x') * 1e6, plot.posToVal(left + width, 'x') * 1e6)
    }
    const plot = new uPlot(optionsOf(data, element.clientWidth, pick), latencies(data.ops), element)
    chart.current = plot
    // The scales are known only after a drawing, which follows each change of size.
    plot.hooks.draw = [() => mark.current()]
    const observer = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height }))
    observer.observe(element)
    return () => {
      observer.disconnect()
      plot.destroy()
    }
  }, [data])
  useEffect(() => mark.current(), [fromUs, toUs])
  return <div class="chart" ref={place} role="img" aria-label="latency of each op" />
}

/** The latency of each op at the time when it ended, with one series for each outcome. */
function latencies(ops: readonly Op[]): uPlot.AlignedData {
  const ended = ops.toSorted((a, b) => a.endUs - b.endUs)
  const of = (outcome: Op['outcome']) =>
    ended.map((op) => (op.outcome === outcome ? Math.max(1, op.endUs - op.callUs) : null))
  return [ended.map(({ endUs }) => endUs / 1e6), of('ok'), of('fail'), of('info')]
}

/** The outcomes differ in the size of their marks, not only in colour. */
function optionsOf({ bands, endUs }: PageData, width: number, setSelect: (plot: uPlot) => void): uPlot.Options {
  const styles = getComputedStyle(document.documentElement)
  const colour = (name: string) => styles.getPropertyValue(`--${name}`)
  const line = { stroke: colour('line'), width: 1 }
  const axis = { stroke: colour('soft'), grid: line, ticks: line, font: '11px sans-serif', size: 30 }
  const series = (name: string, size: number): uPlot.Series => ({
    stroke: colour(name),
    paths: () => null,
    points: { show: true, size, width: 1, ...(size < 3 ? { fill: colour(name) } : { fill: 'transparent' }) },
  })
  const drawBands = ({ ctx: context, bbox, valToPos }: uPlot) => {
    for (const { fromUs, toUs, tint } of bands) {
      const [left, right] = [valToPos(fromUs / 1e6, 'x', true), valToPos(toUs / 1e6, 'x', true)]
      context.fillStyle = colour(`tint${tint}`)
      // A fault that is over at once, such as a compaction, is drawn as a line.
      context.globalAlpha = right - left < 2 ? 0.6 : 0.1
      context.fillRect(left, bbox.top, Math.max(2, right - left), bbox.height)
      context.globalAlpha = 1
    }
  }
  return {
    width,
    height,
    cursor: { points: { show: false }, drag: { x: true, y: false, setScale: false } },
    legend: { show: false },
    scales: { x: { time: false, range: [0, endUs / 1e6] }, y: { distr: 3 } },
    axes: [
      { ...axis, values: (_, all) => all.map((value) => `${Number(value.toFixed(6))} s`) },
      {
        ...axis,
        size: 66,
        grid: { show: false },
        ticks: { show: false },
        values: (_, all) => all.map((us) => (Number.isInteger(Math.log10(us)) ? duration(us) : '')),
      },
    ],
    series: [{}, series('ok', 2), series('fail', 4), series('info', 8)],
    hooks: { drawClear: [drawBands], setSelect: [setSelect] },
  }
}
