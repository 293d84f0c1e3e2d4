// Reads in an outage, and their reports, in the in-memory worlds.
import { outageSwitches } from '../../../contracts/emergency/tables.ts'
import { judgePage, statesOf } from '../../../node/charts/outage/judge.ts'
import { outageReadBytes, outageSwitchBytes } from '../../../primitives/calls/outages.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { selectionHash } from '../../../privacy/outage-messages.ts'
import { signerOf } from '../contract-world.ts'
import { MemoryState } from '../memory-state.ts'

export const WHOLE = {
  selection: { classes: [], keys: [], changedAfter: 0n, after: null },
  version: 0,
}
export const BREAK_GLASS = { purpose: 'BTG', capacity: 'emergency' }

const ZEROS = new Uint8Array(32)
/** A well-formed request that nobody has signed. */
export const UNSIGNED_READ = {
  read: {
    body: {
      ...BREAK_GLASS,
      reader: ZEROS,
      signer: new Uint8Array(33),
      timeMs: 0n,
      subject: ZEROS,
      part: 'body',
      action: 'read',
      readerKey: ZEROS,
      detailsHash: ZEROS,
      selectionHash: ZEROS,
    },
    signature: new Uint8Array(64),
  },
  page: WHOLE,
  details: ZEROS,
}

/** The arguments of `switchOutageReads` for the member's next change. */
export function switchArgs(world, on, member = 1, signer = signerOf(`governance ${member}`)) {
  const change = { revision: (world.reader.get(outageSwitches, member)?.revision ?? 0) + 1, on }
  return { change, signature: signer.sign(outageSwitchBytes(change)) }
}

export const switchOutageReads = (world, on = true, member = 1) =>
  world.call(
    world.institution(member),
    'emergency',
    'switchOutageReads',
    switchArgs(world, on, member),
  ).code

/** A read of the patient's chart, which the actor signs now. */
export function signedRead(world, actor, changes = {}) {
  const body = {
    reader: actor.account,
    signer: ed25519KeyId(actor.signer.publicKey),
    timeMs: world.timeMs,
    subject: world.patient.account,
    part: 'body',
    action: 'read',
    purpose: 'TREAT',
    capacity: 'self',
    readerKey: world.fresh(),
    detailsHash: world.fresh(),
    selectionHash: selectionHash(WHOLE),
    ...changes,
  }
  return { body, signature: actor.signer.sign(outageReadBytes(world.chain, body)) }
}

/** A copy of the state, which later blocks do not change. */
export function copyOfState({ state }) {
  const copy = new MemoryState()
  for (const [key, value] of state.entries) copy.entries.set(key, value)
  return copy
}

/** What the node would judge, as the arguments of `reportOutageRead`, and the permit that they are from. */
export function judgedRead(world, read, { emergency = null, page = WHOLE, ...views } = {}) {
  const { state, timeMs } = world
  const all = { final: state, committed: state, newest: state, ...views }
  const permit = judgePage(statesOf(all, timeMs, read.body, emergency), read.body, page)
  const grant = permit ? { bases: permit.bases, packs: permit.packs, more: permit.more } : null
  return { args: { read, readAtMs: timeMs, sinceMs: timeMs - 1000n, emergency, grant }, permit }
}
