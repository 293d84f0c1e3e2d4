import type { HealthOptions } from './options.ts'
import type { NodeReadings } from './ports.ts'
import { describeStall } from './stalls.ts'

/** One line of a probe: `[+]leader ok (node 2)`, or `[-]leader no leader known`. */
export interface Check { readonly name: string; readonly ok: boolean; readonly text: string }

/** Signed reads fail at 60 s, and a node that is behind acknowledges blocks late well before that. */
export const CLOCK_OFFSET_MS_MAX = 5_000

/** Everything that must hold before the node should get traffic. The order is that of the verbose answer. */
export function readinessChecks(readings: NodeReadings, options: HealthOptions): Check[] {
  const { mode, modeReason, leader, voters, votersReachable, writeQuorum, certificateQuorum, commitIndex, appliedIndex, finalityLagMs, storage, syncing, keysAhead = false, removed = false, refusedBy = [], stalls = [], via } = readings
  const check = (name: string, ok: boolean, good: string, bad: string): Check => ({ name, ok, text: ok ? good : bad })
  // A stalled peer may still do its part, so it is left out only once nothing commits.
  const stalled = readings.isHalted === true ? readings.votersStalled ?? 0 : 0
  const reachable = `${votersReachable} of ${voters} voters reachable${stalled === 0 ? '' : `, ${stalled} of them stalled`}`
  // A node that follows through a peer writes with the voters that the leader reaches.
  const reaches = (quorum: number): boolean => votersReachable - stalled >= quorum || via !== undefined
  const lag = commitIndex - appliedIndex
  return [
    check('mode', mode === 'normal', 'normal', modeReason ?? MODE_TEXT[mode]),
    check('keys', !keysAhead && !removed, 'as the ledger names them', removed ? 'NODE_REMOVED: the members removed this node by a vote, stop it for good' : 'NODE_KEYS_AHEAD: the ledger here names other keys for this node, it has no vote'),
    check('standing', refusedBy.length === 0, 'not refused', `NODE_REFUSED: nodes ${refusedBy.join(', ')} refuse its votes and acknowledgements, since it came back with less than it had`),
    check('leader', leader !== null, `node ${String(leader)}${via === undefined ? '' : `, through node ${via}`}`, 'no leader known'),
    check('quorum-writes', reaches(writeQuorum), reachable, `${reachable}, ${writeQuorum} needed to commit`),
    check('quorum-finality', reaches(certificateQuorum), reachable, `${reachable}, ${certificateQuorum} needed for certificates`),
    check('lag', lag <= options.lagMax && !syncing, `${lag} entries`, syncing ? `catching up, ${lag} entries behind` : `${lag} entries behind, ${options.lagMax} allowed`),
    check('finality', finalityLagMs <= options.finalityLagMsMax, `${finalityLagMs} ms`, `blocks without certificate for ${Math.round(finalityLagMs)} ms`),
    check('storage', storage.ok && storage.freeBytes >= options.freeBytesMin, `${mebibytes(storage.freeBytes)} MiB free`, storage.ok ? `only ${mebibytes(storage.freeBytes)} MiB free` : 'the last write failed'),
    check('progress', stalls.length === 0, 'stores and executes', stalls.map(describeStall).join('; ')),
    ...(readings.clockOffsetMs === undefined ? [] : [clockCheck(readings.clockOffsetMs)]),
  ]
}

function clockCheck(offsetMs: number): Check {
  const size = Math.abs(offsetMs)
  if (size <= CLOCK_OFFSET_MS_MAX) return { name: 'clock', ok: true, text: `${Math.round(size)} ms from the members' median` }
  return { name: 'clock', ok: false, text: `${Math.round(size / 1000)} s ${offsetMs > 0 ? 'ahead of' : 'behind'} the members' median; fix NTP on this machine` }
}

const MODE_TEXT: Readonly<Record<NodeReadings['mode'], string>> = {
  normal: 'normal', starting: 'starting', repair: 'repair: damaged ledger, the node does not vote', fenced: 'fenced: so many voters refused its blocks that no majority was left', stopping: 'shutting down',
}
const mebibytes = (bytes: number): number => Math.floor(bytes / (1024 * 1024))
