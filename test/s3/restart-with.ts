/** Starts the stopped node of a network of one, with exactly these flags for Node. */
export async function restartWith(network, flags: readonly string[]): Promise<void> {
  const { env } = process
  process.env = { ...env, STELE_NODE_FLAGS: flags.join(' ') }
  await network.restart(0).finally(() => (process.env = env))
  await network.leader()
}
