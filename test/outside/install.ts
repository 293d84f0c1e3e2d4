// Installs the tools of the interop tier ahead of its tests, and prints where they are.
import { deployTool } from './deploy-tools.ts'
import { installHapi } from './hapi.ts'
import { installPrometheus } from './prometheus.ts'
import { pythonWithClients } from './python.ts'

console.log(
  (
    await Promise.all([installHapi(), pythonWithClients(), installPrometheus(), deployTool('helm')])
  ).join('\n'),
)
