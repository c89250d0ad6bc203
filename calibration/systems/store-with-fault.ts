/** The small store, with the fault that the manual shows. */
import { loseLog } from '../../docs/example/lose-log.ts'
import store from './store.ts'

export default { ...store, faults: [loseLog] }
