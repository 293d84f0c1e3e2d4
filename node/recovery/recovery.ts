import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { certificateSchema } from '../../primitives/certificate.ts'
import type { Certificate } from '../../primitives/certificate.ts'
import { decode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Genesis } from '../../primitives/genesis.ts'
import type { MemberSet } from '../../primitives/member-set.ts'
import { silentLogger } from '../../primitives/ports.ts'
import type { Logger } from '../../primitives/ports.ts'
import { checkRecoveryStatement, verifyRecovery } from '../../primitives/recovery.ts'
import type { RecoveryStatement, SignedRecovery } from '../../primitives/recovery.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import type { HardState, StoredCertificate } from '../../state/ledger/record.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import type { Config } from '../config/config.ts'
import { headerRules } from '../chain/chain-rules.ts'
import { openOffline } from '../chain/offline-stores.ts'
import { forgetRoster } from '../membership/roster.ts'
import { forgetPromises } from '../membership/rollback-guard.ts'
import { keepRecovery } from '../membership/recovery-file.ts'
import { aheadOf, finalBy, heldAt, holds, mustAgree } from './import.ts'
import type { BlockAt, LogEnd, Presented } from './import.ts'
import { executeTail } from './tail.ts'

/** What a stopped node holds, as far as a recovery looks at it. */
export interface Holding {
  /** As they stand after the newest block, committed or not. */
  readonly rules: ChainRules
  readonly ledger: Ledger
  /** The newest sound block that consensus had handed to this node, committed or not, and the term its log ends with: a lost majority may have committed all of it. */
  readonly last: LogEnd
  /** Index of the first entry of its log that this node refuses, if any: it was stopped before it could. */
  readonly refusedIndex: number | undefined
  /** Height up to which this node knows blocks to be committed. */
  readonly applied: number
  readonly certificate: Certificate | undefined
  /** Of the changes of members since the epoch began, as far as they are final here. */
  readonly changes: readonly Certificate[]
  close(): Promise<void>
}

/**
 * Opens the data of a node that does not run; `logger` hears how far it is when the state has to catch up with its ledger first.
 * Throws LEDGER_*, STATE_*, SNAPSHOT_*; `LEDGER_LOCKED` while it runs, `LEDGER_MISSING` or `STATE_MISSING` rather than taking nothing for an empty chain.
 */
export async function openHolding(config: Pick<Config, 'dataDir'>, genesis: Genesis, logger: Logger = silentLogger): Promise<Holding> {
  const rules = headerRules(genesis)
  const stores = await openOffline(config.dataDir, rules.chain)
  const { ledger, world, close } = stores
  try {
    const { height, block, index } = await executeTail(stores, config.dataDir, genesis, rules, logger)
    const newest = ledger.newestCertificate()
    const applied = Math.max(world.height, ledger.heightAt(ledger.hardState().commit))
    const firm = Math.min(height, Math.max(applied, ledger.lastAttestation()?.height ?? 0))
    return {
      rules, ledger, applied, last: { height, block, term: ledger.term(index) ?? 0, memberSet: rules.memberSet, firm: { height: firm, block: heldAt(ledger, firm) ?? world.position.blockHash } },
      refusedIndex: index < ledger.lastIndex() ? index + 1 : undefined, certificate: newest === undefined ? undefined : read(newest), changes: finalChanges(rules, ledger), close,
    }
  } catch (error) {
    await close()
    throw error
  }
}

const read = ({ bytes }: StoredCertificate): Certificate => decode(certificateSchema, bytes)

/** The certificates of the changes of members since the epoch began: whoever lacks one of them takes nothing above it for final. */
export function finalChanges({ changeHeights }: Pick<ChainRules, 'changeHeights'>, ledger: Pick<Ledger, 'certificateCovering'>): readonly Certificate[] {
  return changeHeights.flatMap((height) => {
    const stored = ledger.certificateCovering(height)
    return stored?.height === height ? [read(stored)] : []
  })
}

/** Refuses to go on from below what this node, or anybody who presented something, knows to be committed or final. Throws `RECOVERY_BELOW_FINAL`. */
function mustKeepFinal({ ledger, applied, certificate }: Holding, { certificates }: Presented, height: number): void {
  const known = [['a certificate', Math.max(Number(certificate?.content.height ?? 0n), ...certificates.map(({ content }) => Number(content.height)))], ['a committed block', applied], ['an attestation of this node', ledger.lastAttestation()?.height ?? 0]] as const
  for (const [what, seen] of known) {
    if (seen > height) throw belowFinal(what, height, seen)
  }
}

const belowFinal = (what: string, height: number, seen: number): SteleError => new SteleError({ code: 'RECOVERY_BELOW_FINAL', message: 'the statement would give up what is known to be committed or final', details: { what, height, seen } })

/** Up to where this node's own blocks stay, whatever others hold: committed here, attested by this node, or certified. */
function firmTo({ ledger, applied, certificate }: Holding, { certificates }: Presented): number {
  const certified = [...certificates, ...(certificate === undefined ? [] : [certificate])].filter(({ content }) => holds(ledger, content))
  return Math.max(applied, ledger.lastAttestation()?.height ?? 0, ...certified.map(({ content }) => Number(content.height)))
}

/**
 * Those whose quorums a statement takes that goes on from `height`: the voters after that block, and the voters before each change up to there that is not final. Who knows genesis alone cannot follow such a
 * change, and holds the statement against those before it. Was it final all the same, for some who are lost, then so many of its voters have signed here that a rival finds no quorum among them.
 */
export function signingSets(held: Pick<Holding, 'rules' | 'ledger' | 'certificate'>, presented: Presented, height: number): readonly MemberSet[] {
  const final = finalBy(held, presented).at(-1)?.content.height ?? 0n
  const periods = held.rules.periods.filter(({ from }) => from <= height + 1)
  const { epoch } = periods.at(-1)!.set
  const open = periods.findIndex(({ from, set }, i) => set.epoch === epoch && periods[i - 1]?.set.epoch === epoch && from > final + 1n)
  return periods.slice(open === -1 ? -1 : open - 1).map(({ set }) => set)
}

function blockAt({ rules, ledger, last }: Holding, height: number): Uint8Array | undefined {
  if (height === last.height) return last.block
  return height === 0 ? rules.chain : heldAt(ledger, height)
}

/**
 * Refuses nodes that could not open a statement going on from `height`, or not follow it: one gives up nothing that it committed or attested, nor another block of the same term, of which neither is newer.
 * A leader that lied to them has left them so. Throws `RECOVERY_BELOW_FINAL` and `RECOVERY_OTHER_BLOCK`.
 */
function mustFollow(held: Holding, logs: Presented['logs'], height: number): void {
  const above = logs.find(({ firm }) => firm.height > height)
  if (above !== undefined) throw belowFinal(`a committed block of node ${above.node}, which is to go on`, height, above.firm.height)
  const isOther = (at: BlockAt): boolean => at.height <= height && !equalBytes(blockAt(held, at.height) ?? at.block, at.block)
  const apart = logs.filter((log) => isOther(log.firm) || (isOther(log) && (log.term === held.last.term || (log.height === height && height < held.last.height))))
  if (apart.length === 0) return
  const end = (log: LogEnd): BlockAt => (isOther(log.firm) ? log.firm : log)
  throw new SteleError({ code: 'RECOVERY_OTHER_BLOCK', message: 'a node that is to go on holds another block than this one, and could not open the statement', details: { height, others: apart.map((log) => ({ node: log.node, height: end(log).height, block: toHex(end(log).block) })) } })
}

/**
 * The statement by which the chain goes on with these members from the newest block this node holds. `from`: knowingly from the block at this height, although this node or another survivor
 * holds more; that is named as lost. Throws `RECOVERY_BELOW_FINAL`, `RECOVERY_NOT_NEWEST`, `RECOVERY_OTHER_BLOCK` and `RECOVERY_INVALID`.
 */
export function proposeRecovery(held: Holding, members: readonly number[], presented: Presented, from?: number): RecoveryStatement {
  const { rules, last } = held
  const height = from ?? last.height
  mustAgree(held, presented)
  mustKeepFinal(held, presented, height)
  const ahead = aheadOf(last, presented)
  if (ahead.length > 0 && from === undefined) throw new SteleError({ code: 'RECOVERY_NOT_NEWEST', message: 'another survivor holds a newer log: what a majority committed may stand there alone', details: { height, term: last.term, newer: ahead.map(({ node, height, term }) => ({ node, height, term })) } })
  const block = blockAt(held, height)
  if (block === undefined) throw new SteleError({ code: 'RECOVERY_INVALID', message: 'the recovery statement is not valid', details: { rule: 'the chain goes on from a block that the proposer holds', height, newest: last.height } })
  const sets = signingSets(held, presented, height)
  const before = sets.at(-1)!
  const voters = before.voters.filter(({ member }) => members.includes(member))
  const unknown = members.find((member) => !voters.some((voter) => voter.member === member))
  if (unknown !== undefined || voters.length === 0) throw new SteleError({ code: 'RECOVERY_INVALID', message: 'the recovery statement is not valid', details: { rule: 'the new voters are voters of the epoch before, unchanged', member: unknown } })
  const goesOn = ({ node }: { readonly node: number }): boolean => voters.some((voter) => voter.node === node)
  mustFollow(held, presented.logs.filter(goesOn), height)
  // Whoever goes on follows no log that is older than its own, and cannot lead without that block.
  const without = ahead.filter((log) => goesOn(log) && (log.height < height || (log.height === height && !equalBytes(log.block, block))))
  if (without.length > 0) throw new SteleError({ code: 'RECOVERY_NOT_NEWEST', message: 'a newer log that is to go on does not hold the block at this height: nobody could lead', details: { height, term: last.term, newer: without.map(({ node, height, term }) => ({ node, height, term })) } })
  const lostTo = from === undefined ? height : Math.max(last.height, ...presented.logs.map((log) => log.height))
  const statement = { v: 1, chain: rules.chain, height: BigInt(height), block, lostTo: BigInt(lostTo), set: { epoch: before.epoch + 1, voters } }
  for (const set of sets) checkRecoveryStatement(rules.chain, set, statement)
  return statement
}

/**
 * Makes this node open the epoch of the statement when it starts: verified here against the voters it knows; nothing that this node knows to be committed or final may lie above the
 * recovery height. Blocks above it are cut from the log when the presented logs show that the proposer's was the newer one, or the statement names them as lost. So is a line of this node's own, which a
 * later term passed over: a leader that was cut off ends with blocks that nobody committed. Throws RECOVERY_*.
 */
export async function openRecovery(config: Pick<Config, 'dataDir'>, held: Holding, recovery: SignedRecovery, presented: Presented): Promise<{ readonly cutFrom: number | undefined }> {
  const { rules, ledger, last } = held
  const { statement } = recovery
  const height = Number(statement.height)
  const firm = firmTo(held, presented)
  const own = blockAt(held, height)
  const isOwn = own !== undefined && equalBytes(own, statement.block)
  mustAgree(held, presented, isOwn ? Infinity : firm)
  for (const set of signingSets(held, presented, height)) verifyRecovery(rules.chain, set, recovery)
  mustKeepFinal(held, presented, height)
  const isNewest = aheadOf(last, presented).some((log) => log.height === height && equalBytes(log.block, statement.block))
  const isOther = last.height >= height && !isOwn
  if (isOther && (height <= firm || !isNewest)) {
    throw new SteleError({ code: 'RECOVERY_OTHER_BLOCK', message: 'this node holds another block at the recovery height', details: { height, named: toHex(statement.block), held: own === undefined ? 'none' : toHex(own) } })
  }
  if (last.height > height && Number(statement.lostTo) < last.height && !isNewest) {
    throw new SteleError({ code: 'RECOVERY_NOT_NEWEST', message: 'this node holds blocks above the recovery height, and no presented log that ends there is newer', details: { height, held: last.height, term: last.term } })
  }
  await keepRecovery(config.dataDir, recovery)
  forgetPromises(config.dataDir)
  forgetRoster(config.dataDir)
  // Where another line parts from the newest log is not shown; what is missing then comes from there.
  const cutFrom = (isOther ? firm : height) + 1
  const index = ledger.indexOfHeight(cutFrom)
  const truncateFrom = Math.min(index ?? Infinity, releasedFrom(held, statement, presented, isOwn))
  await ledger.append({ hardState: aboveAll(held, statement, presented), ...(truncateFrom !== Infinity && { truncateFrom }) })
  return { cutFrom: index === undefined ? undefined : cutFrom }
}

/**
 * Index from which the statement releases what this node refuses; Infinity for none. Left in the log, a start would take it for acknowledged, and wait in repair mode for the majority that is lost.
 * It stays where this node has committed or attested it, so that its program must be wrong, and where it leads to the block named (`isOwn`) and nobody else who goes on has come so far.
 */
function releasedFrom({ ledger, last, applied, refusedIndex = Infinity }: Holding, { height, set }: RecoveryStatement, presented: Presented, isOwn: boolean): number {
  if (last.height < Math.max(applied, ledger.lastAttestation()?.height ?? 0)) return Infinity
  return isOwn && [last, ...logsOf(set, presented)].every((log) => log.height < height) ? Infinity : refusedIndex
}

const logsOf = ({ voters }: MemberSet, { logs }: Presented): Presented['logs'] => logs.filter(({ node }) => voters.some((voter) => voter.node === node))

/**
 * The epoch begins in a term above those of all logs that go on. One may end with elections that the others missed: started last, it would be the newer log all the same,
 * and win over what they committed meanwhile.
 */
function aboveAll({ ledger, last }: Holding, { set }: RecoveryStatement, presented: Presented): HardState {
  const known = ledger.hardState()
  const term = Math.max(last.term, ...logsOf(set, presented).map((log) => log.term)) + 1
  return term > known.term ? { ...known, term, vote: 0 } : known
}
