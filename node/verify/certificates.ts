import { attestationBytes, attestationSchema, certificateSchema, verifyCertificate } from '../../primitives/certificate.ts'
import type { Attestation, AttestationContent, Certificate } from '../../primitives/certificate.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { verify } from '../../primitives/signature.ts'
import type { RecordPlace } from '../../state/ledger/state.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import type { ContentDigests } from './content.ts'
import { recordAt } from './ledger.ts'
import type { ScannedLedger } from './ledger.ts'
import type { VerifyJournal } from './report.ts'

/** Counts what names a member set that is not known here. */
interface Unproved { certificates: number; attestations: number }

export interface CertificateResult { readonly checked: number; readonly attestations: number; readonly finalHeight: number }

/** Records between two turns of the event loop. */
const SLICE = 256

/**
 * Checks every certificate against the member set and every attestation this node ever signed: signatures, quorum of distinct voters, the content is the block of that height in this
 * very ledger, and attested heights only ascend (never two at one height). `contents`: what `ChainCheck` read. Signatures of members that nothing here proves are skipped, and that is told.
 */
export async function checkCertificates(rules: ChainRules, ledger: ScannedLedger, contents: ContentDigests, journal: VerifyJournal, signal: AbortSignal | undefined): Promise<CertificateResult> {
  const total = ledger.certificates.length + ledger.attestations.length
  let done = 0
  const step = async (): Promise<void> => {
    if (++done % SLICE !== 0 && done !== total) return
    signal?.throwIfAborted()
    journal.progress('certificates', done, total)
    await new Promise((resolve) => setImmediate(resolve))
  }
  let finalHeight = 0
  const unproved = { certificates: 0, attestations: 0 }
  for (const place of ledger.certificates) {
    finalHeight = Math.max(finalHeight, guarded(place, journal, () => checkCertificate(rules, ledger, contents, journal, place, unproved)) ?? 0)
    await step()
  }
  let last: Attestation | undefined
  for (const place of ledger.attestations) {
    last = guarded(place, journal, () => checkAttestation(rules, ledger, contents, journal, place, last, unproved)) ?? last
    await step()
  }
  const { certificates, attestations } = unproved
  if (certificates + attestations > 0) journal.skip('certificates', `signatures of ${certificates} certificates and ${attestations} own attestations were not checked: their blocks name members that changed in blocks which are not here or were not executed`)
  return { checked: ledger.certificates.length - certificates, attestations: ledger.attestations.length - attestations, finalHeight }
}

function guarded<T>(place: RecordPlace, journal: VerifyJournal, check: () => T): T | undefined {
  try {
    return check()
  } catch (error) {
    const code = errorCode(error)
    if (!(error instanceof SteleError) || code === undefined || code === 'INVARIANT_BROKEN') throw error
    journal.find({ part: 'certificates', code, rule: error.message, segment: place.segment, offset: place.offset, details: error.details })
    return undefined
  }
}

function checkCertificate(rules: ChainRules, ledger: ScannedLedger, contents: ContentDigests, journal: VerifyJournal, place: RecordPlace, unproved: Unproved): number {
  const record = recordAt(ledger, place)
  if (record.type !== 'certificate') return 0
  const certificate: Certificate = decode(certificateSchema, record.certificate.bytes)
  const height = Number(certificate.content.height)
  const proved = !isOfUnknownSet(rules, ledger, contents, certificate.content)
  if (proved) verifyCertificate(rules.chain, rules.membersAt(height), certificate)
  else unproved.certificates++
  if (height !== record.certificate.height) journal.find({ part: 'certificates', code: 'LEDGER_DAMAGED', rule: 'the record names the height of its certificate', height, segment: place.segment, offset: place.offset })
  judge(contents.agrees(certificate.content), 'certificate', height, place, journal, ledger)
  return proved ? height : 0
}

/**
 * Whether it names voters that nothing here proves: the change to them stands in a block that was pruned, or that could not be executed. An executed block has the set that is known, so
 * words that agree with their block and name another one are for a block that was only read.
 */
function isOfUnknownSet(rules: ChainRules, ledger: ScannedLedger, contents: ContentDigests, content: AttestationContent): boolean {
  return !rules.isSetOf(content.height, content.memberSet) && (contents.agrees(content) ?? isOutside(ledger, Number(content.height)))
}

function checkAttestation(rules: ChainRules, ledger: ScannedLedger, contents: ContentDigests, journal: VerifyJournal, place: RecordPlace, last: Attestation | undefined, unproved: Unproved): Attestation | undefined {
  const record = recordAt(ledger, place)
  if (record.type !== 'attestation' || record.attestation.bytes === undefined) return undefined
  const attestation = decode(attestationSchema, record.attestation.bytes)
  const { content, node, signature } = attestation
  const height = Number(content.height)
  const find = (code: string, rule: string): void => journal.find({ part: 'certificates', code, rule, height, segment: place.segment, offset: place.offset })
  const voter = rules.membersAt(height).voters.find((each) => each.node === node)
  if (isOfUnknownSet(rules, ledger, contents, content)) unproved.attestations++
  else if (voter === undefined) find('CERTIFICATE_SIGNER_UNKNOWN', 'the attesting node is a voter')
  else if (!verify(voter.attestationKey, attestationBytes(rules.chain, content), signature)) find('CERTIFICATE_SIGNATURE_INVALID', 'the attestation\'s signature verifies')
  if (last !== undefined && (last.node !== node || content.epoch < last.content.epoch || (content.epoch === last.content.epoch && content.height <= last.content.height))) find('EQUIVOCATION', 'a node attests once to a height, and heights ascend')
  judge(contents.agrees(content), 'attestation', height, place, journal, ledger)
  return attestation
}

function judge(agrees: boolean | undefined, what: 'certificate' | 'attestation', height: number, { segment, offset }: RecordPlace, journal: VerifyJournal, ledger: ScannedLedger): void {
  if (agrees === true) return
  if (agrees === undefined && isOutside(ledger, height)) return
  const rule = agrees === undefined ? `the ledger holds the block of its ${what}` : `the ${what} is for the block this ledger holds at that height`
  journal.find({ part: 'certificates', code: 'CERTIFICATE_OTHER_BLOCK', rule, height, segment, offset })
}

/** Blocks below the base were pruned, and a ledger that began with a snapshot may hold the certificate of a block it has not come to. */
function isOutside(ledger: ScannedLedger, height: number): boolean {
  const { base, lastHeight } = ledger.image.state.index
  return base.index > 0 && (height <= base.height || height > lastHeight)
}
