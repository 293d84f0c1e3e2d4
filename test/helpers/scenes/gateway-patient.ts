// Patients of the sample network, for tests that fill their charts through a gateway.
import assert from 'node:assert/strict'
import { grantConsent, sendAndWait } from '../../../client/actions/index.ts'
import { createClient } from '../../../client/create-client.ts'
import { createWallet } from '../../../client/wallet.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'

/** Member 2, if any, may read the chart. With `volumeBytes` null, its volumes have the usual size. */
export async function enrolPatient(net, member, volumeBytes) {
  const hospital = net.institution(member)
  const wallet = createWallet({ chain: net.chain.id })
  wallet.addRelation(member)
  const { signer, sealKeys } = wallet.keys(0)
  const { account: subject } = await enrol(hospital, 'patient', {
    signKey: ed25519KeyId(signer.publicKey),
    sealKey: sealKeys.publicKey,
    tagKey: wallet.relations[0].tagKey,
  })
  wallet.setAccount(0, subject)
  const account = wallet.account(0)
  const tags = wallet.tags(0)
  const id = toHex(subject)
  const client = createClient({ chain: net.chain, transport: net.transport, account })
  const isOnlyMember = net.network?.nodes.length === 1
  if (!isOnlyMember)
    await grantConsent(client, { grantee: { member: 2 }, purposes: ['TREAT'], days: 2 }, tags)
  const answer = await net.fhir(member, 'PUT', `Patient/${id}`, { resourceType: 'Patient', id })
  assert.ok(answer.status < 300, answer.text)
  if (volumeBytes !== null) {
    const args = { subject, volumeBytes }
    await sendAndWait(hospital.client, { contract: 'charts', call: 'advanceIndex', args })
  }
  return { id, subject, client, tags }
}

/** The Observations on all pages of a search. */
export async function observationsAt(net, member, first) {
  const found = []
  for (let path = first; path !== undefined;) {
    const { status, json, text } = await net.fhir(member, 'GET', path)
    assert.equal(status, 200, text)
    for (const { resource } of json.entry)
      if (resource.resourceType === 'Observation') found.push(resource)
    path = json.link?.find(({ relation }) => relation === 'next')?.url
  }
  return found
}
