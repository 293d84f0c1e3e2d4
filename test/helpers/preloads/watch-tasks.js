// Lets time/settled.ts reach the background work of a sample network's process, in the bundle or in
// the sources. networks/service-host-process.js loads it before the program.
import { editOnLoad } from './edit-on-load.js'
import { TaskWatch } from './task-watch.js'

export const taskWatch = new TaskWatch()

globalThis[Symbol.for('stele.watchTasks')] = ({ prototype }) =>
  Object.assign(prototype, taskWatch.methodsFor(prototype))

// If this matches nothing, `settled` finds no task and fails.
editOnLoad(
  /\/tasks\d*\.[jt]s$/,
  /\bfunction runPasses\([^]*/,
  "$&\nglobalThis[Symbol.for('stele.watchTasks')](Tasks)\n",
)
