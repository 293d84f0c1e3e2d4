// `npm run demo:operations` passes its own checks, and leaves no process or folder behind.
import t from 'tap'
import { runDemoProgram } from './demo-program.ts'

t.setTimeout(880_000)

const stdout = runDemoProgram(t, 'operations', 10)
t.comment(stdout)
t.match(stdout, /none of \d+ record keys, \d+ tag keys, \d+ share files/)
t.match(stdout, /reads all \d+ charts in full/)
