// An administrator votes in the portal on a policy and on changes of membership.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  getPolicy,
  listPolicyProposals,
  proposePolicy,
  withdrawPolicyProposal,
} from '../../client/actions/policy.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import * as portal from '../../main/sdk/portal.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { readKeys } from '../../keystore/keys.ts'
import { toHex } from '../../primitives/bytes.ts'
import { createSigner } from '../../primitives/signature.ts'
import { checkScreen, goTo, see } from '../helpers/clients/browser.ts'
import { eventually } from '../helpers/dev.ts'
import { enrolPatient } from '../helpers/scenes/gateway-patient.ts'
import { ballotBytes } from '../../primitives/calls/membership.ts'

const LONG = { timeout: 600_000 }
const DAY_MS = 86_400_000

const button = (page, name) => page.getByRole('button', { name, exact: true })

export async function proposalSteps(t, { net, folderOf, at, adler, desk }) {
  const { network, institution } = net
  const arrivalOf = (proposal) =>
    eventually(
      () => listPolicyProposals(adler.client),
      (listed) => listed.some(({ id }) => toHex(id) === toHex(proposal)),
    )
  const keyFile = join(folderOf(1), 'governance.json')
  const { passphraseFile } = loadCustodianConfig(join(folderOf(1), 'custodian.yaml'))
  const passphrase = readFileSync(passphraseFile, 'utf8').trim()
  const { governance } = await readKeys(keyFile, 'governance', passphrase)

  await t.test('an administrator votes with a key that stays in the browser', LONG, async (t) => {
    const proposer = institution(2).client
    const rule =
      '@id("no-payers")\nforbid (principal, action, resource)\nwhen { principal.role == Role::"payer" };'
    const source = `${(await getPolicy(proposer)).source}\n${rule}\n`
    const { id } = await proposePolicy(proposer, { source, untilMs: Date.now() + DAY_MS })
    await arrivalOf(id)
    await goTo(desk, '/proposals')
    await see(desk, 'Needs your vote')
    await checkScreen(t, desk, 'proposals')
    await desk.getByRole('button', { name: 'Needs your vote' }).click()
    t.equal(await desk.locator('pre').first().innerText(), rule, 'only the new rule is a change')
    await desk.getByLabel('Yes, accept it').check()
    await desk.getByLabel('Governance key file').setInputFiles(keyFile)
    await desk.getByLabel('Passphrase of the key file').fill('not the passphrase')
    await button(desk, 'Sign and send the vote').click()
    await see(desk, 'That passphrase does not open this file.')
    await checkScreen(t, desk, 'proposal')
    await desk.getByLabel('Passphrase of the key file').fill(passphrase)
    await button(desk, 'Sign and send the vote').click()
    await see(desk, 'Your vote is recorded.')
    t.strictSame(
      (await listPolicyProposals(adler.client)).find(({ member }) => member === 2).yes,
      [1],
    )
    const secrets = [
      toHex(governance),
      passphrase,
      JSON.parse(readFileSync(keyFile, 'utf8')).ciphertext,
    ]
    t.notOk(desk.sent.some((request) => secrets.some((secret) => request.includes(secret))))
    await withdrawPolicyProposal(proposer, id)

    const invalid = source.replace('principal.role == Role::"payer"', 'principal.shoeSize == 3')
    const broken = await proposePolicy(proposer, { source: invalid, untilMs: Date.now() + DAY_MS })
    const proposal = { kind: 'policy', id: toHex(broken.id) }
    await arrivalOf(broken.id)
    await goTo(desk, '/more')
    const yes = { proposal, vote: 'yes', reason: 'agreed', governanceKey: createSigner(governance) }
    await t.rejects(portal.castBallot(adler.client, at, yes), { message: /the policy has errors/ })
    await withdrawPolicyProposal(proposer, broken.id)
  })

  await t.test('an administrator votes against a membership change', LONG, async (t) => {
    const proposer = institution(1).client
    const args = {
      change: { kind: 'remove', value: { member: 4 } },
      until: BigInt(Date.now() + DAY_MS),
    }
    const { id } = await sendAndWait(proposer, { contract: 'membership', call: 'propose', args })
    await goTo(desk, '/proposals')
    await desk.getByRole('button', { name: /^Remove .*Needs your vote/ }).click()
    await see(desk, 'At once, before the key shares are dealt again.')
    await desk.getByLabel('No, reject it').check()
    await desk.getByLabel('Reason').selectOption('Wrong time')
    await desk.getByLabel('Governance key file').setInputFiles(keyFile)
    await desk.getByLabel('Passphrase of the key file').fill(passphrase)
    await button(desk, 'Sign and send the vote').click()
    await see(desk, 'Your vote is recorded.')
    const { proposals } = await proposer.call('cluster_membership', {})
    const { ballots } = proposals.find(({ proposal }) => proposal === toHex(id))
    t.match(ballots, [{ member: 1, vote: /^no$/, reason: 'timing' }])
    await sendAndWait(proposer, {
      contract: 'membership',
      call: 'withdraw',
      args: { proposal: id },
    })
  })

  const own = {
    ...LONG,
    skip: process.env['STELE_TEST_UP'] !== undefined && 'it stops a custodian',
  }
  await t.test('the successor sees the terms, votes, and follows the departure', own, async (t) => {
    const send = (member, call, args) =>
      sendAndWait(institution(member).client, { contract: 'membership', call, args })
    // The proposal speaks of patients only if the leaver has any.
    await enrolPatient(net, 2, null)
    // The third member keeps charts, so the departure waits for it, and can be cancelled.
    await network.custodians[2].stop()
    const { id } = await send(2, 'proposeWithTerms', {
      change: { kind: 'remove', value: { member: 2 } },
      terms: { isPlanned: true, successor: 1 },
      until: BigInt(Date.now() + DAY_MS),
    })
    const ballot = { proposal: id, vote: 'yes', reason: 'agreed', text: null }
    for (const member of [2, 3]) {
      const secret = readFileSync(join(folderOf(member), 'passphrase'), 'utf8').trim()
      const keys = await readKeys(join(folderOf(member), 'governance.json'), 'governance', secret)
      const signature = createSigner(keys.governance).sign(
        ballotBytes(adler.client.chain.id, ballot),
      )
      await send(member, 'vote', { ballot, signature })
    }
    await goTo(desk, '/more')
    await goTo(desk, '/proposals')
    await desk.getByRole('button', { name: /^Remove .*Needs your vote/ }).click()
    await see(desk, /Until then the old node keeps serving/)
    await see(desk, /gets the keys of all its charts/)
    await see(desk, /They survive no failure/)
    await see(desk, /passes on its patients' recovery codes.*but not health links/)
    await desk.getByLabel('Yes, accept it').check()
    await desk.getByLabel('Governance key file').setInputFiles(keyFile)
    await desk.getByLabel('Passphrase of the key file').fill(passphrase)
    await button(desk, 'Sign and send the vote').click()
    await see(desk, 'Your vote is recorded.')
    const { proposals } = await adler.client.call('cluster_membership', {})
    const key = await institution(1).door.successionKey({ departed: 2 })
    t.equal(proposals[0].ballots.find(({ member }) => member === 1).text, toHex(key))
    await goTo(desk, '/network')
    await desk
      .getByRole('listitem')
      .filter({ hasText: 'St Brigid' })
      .getByText('Waiting for it')
      .waitFor()
    await checkScreen(t, desk, 'planned-change')
    await goTo(desk, '/more')
    await send(2, 'withdraw', { proposal: id })
  })
}
