// Tells settled.ts which of a test's nodes lack a block that another node of their network has.
import { basename, dirname } from 'node:path'

/** By the node's folder. A stopped node stays, because it still counts towards its network's size. */
const nodes = new Map()

/**
 * Adds the node in `folder`, or replaces it after a restart. `readHeights` returns its `committed`
 * and `final` height, or undefined while it is stopped or frozen.
 */
export function watchHeights(folder, readHeights): void {
  nodes.set(folder, readHeights)
}

/** The `readHeights` of a node in another process, which answers at `rpc` while `isAwake()`. */
export const heightsAt = (rpc, isAwake) => async () => {
  if (!isAwake()) return undefined
  const { callRpc } = await import('../dev.ts')
  const { committed, final } = await callRpc(rpc, 'chain_head')
  return { committed: committed.height, final: final.height }
}

async function behindIn(folders, except) {
  const names = folders.map((folder) => basename(folder))
  const heights = await Promise.all(
    folders.map((folder, i) => (except.includes(names[i]) ? undefined : nodes.get(folder)())),
  )
  const running = heights.filter(Boolean)
  // With too few nodes, a block never becomes final.
  const kind = 3 * running.length > 2 * folders.length ? 'final' : 'committed'
  const newest = Math.max(...running.map(({ committed }) => committed))
  return names.flatMap((name, i) =>
    heights[i]?.[kind] < newest
      ? [`"${name}" has ${heights[i][kind]} of ${newest} blocks ${kind}`]
      : [],
  )
}

/** Returns a line for each running node that is behind. A node has the name of its folder. */
export async function nodesBehind(except): Promise<string[]> {
  const networks = Map.groupBy(nodes.keys(), (folder) => dirname(folder)).values()
  return (await Promise.all(networks.map((folders) => behindIn(folders, except)))).flat()
}
