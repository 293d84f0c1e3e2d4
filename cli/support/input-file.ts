/** Opens the one input file of a command. */
import { listInputFiles } from '../../host/input-files.ts'
import { SteleError } from '../../primitives/error.ts'

/** `-` is standard input. Throws `USAGE_INPUT` for a folder. */
export async function openOneFile(path: string): Promise<AsyncIterable<Uint8Array>> {
  const [file] = await listInputFiles([path])
  if (file?.inFolder === false) return file.open()
  throw new SteleError({ code: 'USAGE_INPUT', message: 'give a file, not a folder' })
}
