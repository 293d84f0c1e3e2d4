// Protocol 6: a hospital switches reading in outages, and reports what was read in one.
import { outageSwitches } from '../../../contracts/emergency/tables.ts'
import { outageReadBytes, outageSwitchBytes } from '../../../primitives/calls/outages.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { demand } from '../finding.ts'
import { HOUR, keyOf, MINUTE } from '../scene.ts'
import { institution, lead, often, patient, recent } from './choices.ts'
import { consenting } from './consent.ts'
import { emergencies } from './family.ts'
import { readBack } from './identity.ts'
import { chartRequest } from './reading.ts'

function turn(s, d, by = institution(s, d)) {
  const last = s.reader.get(outageSwitches, by.member)?.revision ?? 0
  const change = { revision: d.rarely(0.1, () => last, last + 1), on: d.chance(0.8) }
  const signer = d.rarely(0.1, () => d.of(1, 2, 3), by.member)
  const signature = s.governanceKey(signer).sign(outageSwitchBytes(change))
  const done = () =>
    demand(signer === by.member, 'authority', () => "another member's key set a switch")
  return { call: 'emergency.switchOutageReads', by, args: { change, signature }, done }
}

/** Reads a chart, and keeps it for a later report. The patient's own request shows what could be opened. */
function readInOutage(s, d) {
  const subject = patient(s, d)
  const isEmergency = d.chance(0.5)
  const readers = s.accounts(isEmergency ? 'clinician' : 'service')
  const reader = d.prefer(readers, ({ member }) => member === subject.member)
  const own = { by: subject, subject, purpose: 'PATRQT', capacity: 'self' }
  const { opened } = s.send(chartRequest(s, d, own)).events
  const packs = (opened?.packs ?? []).map((each) =>
    d.chance(0.7) ? { ...each, slots: [d.pick(each.slots)] } : each,
  )
  const key = keyOf(reader.name)
  const body = {
    reader: reader.id,
    signer: ed25519KeyId(key.publicKey),
    timeMs: s.now,
    subject: subject.id,
    part: d.chance(0.85) ? 'body' : 'descriptor',
    action: 'read',
    purpose: isEmergency ? 'BTG' : 'TREAT',
    capacity: isEmergency ? 'emergency' : d.of('self', 'custodian'),
    readerKey: d.bytes(),
    detailsHash: d.bytes(),
    selectionHash: d.bytes(),
  }
  const isForged = d.chance(0.05)
  const signature = (isForged ? keyOf('stranger') : key).sign(outageReadBytes(s.chain, body))
  const judged = {
    read: { body, signature },
    readAtMs: s.now,
    sinceMs: s.now - d.of(0n, HOUR),
    emergency: isEmergency ? { sinceMs: s.now - d.of(0n, MINUTE), full: d.chance(0.5) } : null,
    grant: d.chance(0.15) ? null : { bases: [d.bytes()], packs: packs.slice(0, 2), more: false },
  }
  s.add('outage read', { judged, reader, subject, isForged })
  const by = s.institution(reader.member)
  if (s.reader.get(outageSwitches, by.member) === undefined && d.chance(0.7)) s.send(turn(s, d, by))
}

const mustBeSigned = ({ isForged }) =>
  demand(!isForged, 'authority', () => 'a read was reported that its reader had not signed')

export const inOutage = {
  'emergency.switchOutageReads': (s, d) => turn(s, d),
  'a chart is read in an outage': often(6, readInOutage),
  'access.reportOutageRead': often(6, (s, d) => {
    const read = recent(s, d, 'outage read', ({ isReported }) => !isReported)
    function done() {
      mustBeSigned(read)
      read.isReported = true
    }
    return { by: s.institution(read.reader.member), args: read.judged, done }
  }),
  'emergency.reportOutageEmergency': often(3, (s, d) => {
    const read = recent(s, d, 'outage read', ({ judged }) => judged.emergency !== null)
    const { judged, reader, subject } = read
    function done({ events: { declared } }) {
      mustBeSigned(read)
      if (declared) s.add('emergency', { id: declared.emergency, by: reader, subject })
      // The clinician keeps trying to read under it, which must open nothing.
      lead(s, reader, subject, 'BTG', 'emergency')
    }
    const emergency = { sinceMs: judged.emergency?.sinceMs ?? judged.readAtMs, full: d.chance(0.4) }
    return { by: s.institution(reader.member), args: { read: judged.read, emergency }, done }
  }),
  'emergency.review': emergencies['emergency.review'],
  'emergency.extend': emergencies['emergency.extend'],
  'consent.direct': consenting['consent.direct'],
  'identity.approveReadBack': readBack['identity.approveReadBack'],
  'join the read-back group': readBack['join the read-back group'],
}
