// What must be true of the network during an outage, and after it.
import assert from 'node:assert/strict'
import { eventually } from '../helpers/dev.ts'
import { MEMBERS, ROLES } from '../helpers/networks/production.ts'
import { HOSPITAL, PATIENCE_MS } from '../hospital/engine.ts'

export function checkProbes(net, { affected = [], probes } = {}, members = MEMBERS) {
  const check = (member, role) => {
    const expected = (affected.includes(member) && probes[role]) || /^200 /
    const ask = async () => ({ member, role, ...(await net.probe(member, role, 7_000)) })
    return eventually(ask, ({ status, text }) => expected.test(`${status} ${text}`))
  }
  const rolesOf = (member) => ROLES.filter((role) => net.child(member, role))
  return Promise.all(
    members.flatMap((member) => rolesOf(member).map((role) => check(member, role))),
  )
}

async function checkRefusal({ net, member }, refusal, ...request) {
  const { status, text, headers } = await net.fhir(member, ...request)
  assert.match(text, refusal)
  assert.equal(status, 503)
  assert.ok(headers.has('retry-after'))
}

/** Checks what a hospital that cannot write answers. Its message is repeated until `writing` resolves. */
export async function checkRefusals(ward, { refusal, reads }) {
  let last = ''
  const writing = ward.write((text) => (last = text))
  if (refusal === undefined) return { writing }
  await eventually(
    async () => last,
    (text) => refusal.test(text),
  )
  await checkRefusal(ward, refusal, 'POST', 'Patient', { resourceType: 'Patient' })
  if (reads === 503) {
    await assert.rejects(ward.net.signInAgain(ward.member), refusal)
    await checkRefusal(ward, refusal, 'GET', 'Patient?identifier=1')
  } else assert.ok((await ward.read()).length > 0)
  return { writing }
}

/** Waits until every voter has its shares and copies. Only then can the next node be spared. */
export function untilAllHold(net) {
  const { client } = net.institution(HOSPITAL)
  const ask = () => client.callSigned('custody_status', { consistency: 'linearizable' })
  const isWhole = ({ voters, groups, checking, copying }) =>
    checking.length + copying.length === 0 &&
    groups.every(({ live, repairable }) => live.length === voters.length && !repairable)
  return eventually(ask, isWhole, PATIENCE_MS)
}
