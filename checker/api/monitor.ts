/** Checks a history while it grows. Raises an alarm as soon as it is illegal, and gives a verdict at the end. */

export { type LogAlarm, LogMonitor } from './log-monitor.ts'
export { type HistoryAlarm, HistoryMonitor, kvReductions } from './monitor/history-monitor.ts'
export type { Alarm, KeyReport, OperationEvent } from './monitor/key-monitor.ts'
export { Monitor, type MonitorOptions, type MonitorReport } from './monitor/monitor.ts'
export type { Moment, Reduction, Residue } from './monitor/reduction.ts'
