// The path of the demo in release 0.1.0. It runs `stele demo`.
import { runCli } from '../../main/cli.ts'

process.exitCode = await runCli(process.argv.toSpliced(2, 0, 'demo'))
