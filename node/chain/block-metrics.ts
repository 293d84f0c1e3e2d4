/** Metrics of committed blocks. */
import type { MetricsRegister } from '../../primitives/ports.ts'
import type { ExecutedBlock } from './executed-block.ts'

const LATENCY_BUCKETS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10]

/** Returns the function that counts a block. Only the leader gives the time: its clock made the block's. */
export function createBlockMetrics(register: MetricsRegister) {
  const transactions = register.counter('stele_chain_transactions_total', 'Committed transactions')
  const decisions = register.counter(
    'stele_access_decisions_total',
    'Committed access decisions, permits and denials alike',
  )
  const latency = register.histogram(
    'stele_chain_commit_latency_seconds',
    'Time from building a block to its commit, measured on the leader',
    LATENCY_BUCKETS,
  )
  return ({ header, receipts }: ExecutedBlock, leaderNowMs: number | undefined): void => {
    let decided = 0
    for (const { events } of receipts)
      for (const { contract, name } of events)
        if (contract === 'access' && name === 'decision') decided++
    transactions.inc({}, receipts.length)
    decisions.inc({}, decided)
    if (leaderNowMs !== undefined)
      latency.observe(Math.max(0, leaderNowMs - Number(header.timeMs)) / 1000)
  }
}
