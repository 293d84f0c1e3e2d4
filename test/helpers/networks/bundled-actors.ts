// Makes a `Stage` start its desks and people from the program's bundle, as `stele demo` does.
// From their sources, each would spend seconds on loading modules.
import { ACTOR_MODULES } from '../../../cli/demo/actor-modules.ts'
import { findProgram } from '../../../main/find-program.js'

const { url } = findProgram()
if (url.endsWith('.js'))
  for (const name of Object.keys(ACTOR_MODULES))
    ACTOR_MODULES[name] = new URL(`cli-demo-${name}.js`, url)
