// Loses the appends that nodes in this process send to one node. Heartbeats and votes still arrive.

/** Returns a function that ends the fault. */
export function withholdAppends(nodes, receiver) {
  let isWithheld = true
  for (const { parts } of nodes) {
    const { raft } = parts.network
    const send = raft.send.bind(raft)
    raft.send = (to, channel, frame) =>
      (isWithheld && to === receiver && channel !== 'control') || send(to, channel, frame)
  }
  return () => void (isWithheld = false)
}
