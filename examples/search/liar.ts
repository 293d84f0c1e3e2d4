/** Runs one node with altered code, as a dishonest operator would. Stele has no option for that. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { INSTITUTIONS } from '../../cli/demo/people.ts'
import type { Stage } from '../../cli/demo/stage.ts'

export const LIAR = 1

const folderOf = (stage: Stage): string => join(stage.folder, INSTITUTIONS[LIAR - 1]!.slug)
const markerOf = (stage: Stage): string => join(folderOf(stage), 'hide-hits')

/** The liar is honest outside `whileLying`. It needs no restart, so no step waits for an election. */
export async function startNodesWithLiar(stage: Stage): Promise<void> {
  const patch = new URL('hide-hits.ts', import.meta.url)
  patch.searchParams.set('config', join(folderOf(stage), 'config.yaml'))
  patch.searchParams.set('marker', markerOf(stage))
  const flags = process.env['STELE_NODE_FLAGS'] ?? ''
  process.env['STELE_NODE_FLAGS'] = `${flags} --import=${patch.href}`
  try {
    await stage.startNodes(4)
  } finally {
    process.env['STELE_NODE_FLAGS'] = flags
  }
}

export async function whileLying<T>(stage: Stage, work: () => Promise<T>): Promise<T> {
  writeFileSync(markerOf(stage), '')
  try {
    return await work()
  } finally {
    rmSync(markerOf(stage))
  }
}
