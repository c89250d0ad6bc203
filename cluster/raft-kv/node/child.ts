/** The script that a node's child process runs. */

import { runChild } from '../../runtimes/local/run-child.ts'
import { programs } from './programs.ts'

runChild(programs)
