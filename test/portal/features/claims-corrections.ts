// Replacements, voids, overpayments and reviews, through the gateways and the payer's commands.
import { utf8Bytes } from '../../../primitives/bytes.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { encounter, example, read, uncited837 } from '../../helpers/inputs/claim-files.ts'
import { admit, chartOf, officeOf } from './claims-visits.ts'

/** A claim for Zoe Okafor. `use` is the frequency code, and `original` the number that it corrects. */
function claimText(number, service, day, use = 1, original = '') {
  const text = uncited837('P', [`SV1*HC:${service}*400*UN*1~DTP*472*D8*202506${day}`])
  const named = original === '' ? text : text.replace('HI*ABK:J189', `REF*F8*${original}`)
  return named.replace('NIA', 'ZOE').replace('N-1', number).replace(':B:1', `:B:${use}`)
}

export async function correctionRules(t, network) {
  const provider = officeOf(network, 2)
  const payer = officeOf(network, 4)
  const plan = example('plan.yaml')
    .replace('copay: 20.00', 'copay: 0')
    .replace('Percent: 10', 'Percent: 0')
    .replace('fees:', 'fees:\n  - { code: 99214, allowed: 130 }')
  const visits = ['02', '09', '16'].map((day) => encounter(`june-${day}`, `2025-06-${day}`))
  await Promise.all([payer.setPlan(plan), admit(network, chartOf('Zoe', visits))])
  const submit = async (...claim) => (await provider.submit(utf8Bytes(claimText(...claim))))[0]
  const settle = async ({ claim }) => {
    const { payment } = await payer.adjudicate(claim.id)
    return payer.pay(claim.id, { inCoins: false, amount: payment?.amount })
  }
  const remitted = async ({ id }) => {
    const [{ total, claims }] = read(await provider.remittance(id, 'x12')).remittances
    return [total, ...claims.map(({ paid }) => paid)]
  }

  const first = await settle(await submit('A', '99213', '02'))
  const raised = await settle(await submit('A', '99214', '02', 7, first.id.slice(0, 32)))
  t.has(raised, { replaces: first.id, paidBefore: 90_00, payment: { amount: 40_00, offset: 0 } })
  t.same(await remitted(raised), [40_00, -90_00, 130_00])
  t.has(await provider.show(first.id), { state: 'cancelled', replacedBy: raised.id })
  t.has(await submit('A', '99213', '02'), { isNew: false, claim: { id: first.id } })

  const voided = await submit('A', '99214', '02', 8, 'A')
  t.has(voided, {
    use: 'void',
    isNew: true,
    claim: { id: raised.id, overpaid: 130_00, owed: 130_00 },
  })
  t.same(await remitted(raised), [0, -130_00])
  const again = await settle(await submit('A', '99213:25', '02'))
  t.has(again, { payable: 90_00, payment: { amount: 0, offset: 90_00 }, owed: 40_00 })
  t.has(await submit('A', '99214', '02', 8, 'A'), { isNew: false, claim: { id: raised.id } })
  t.equal((await submit('X', '99213', '09', 8)).error?.code, 'CLAIM_ORIGINAL_UNKNOWN')
  const otherVisit = await submit('A', '99213', '09', 8, 'A')
  t.equal(otherVisit.error?.code, 'CLAIM_ORIGINAL_UNKNOWN', "another visit's void")
  await t.rejects(payer.refund(raised.id, { inCoins: true, amount: 40_00 }), {
    code: 'CLAIM_CALLER_INVALID',
  })

  // A replacement for the same services is no duplicate of its original.
  const { claim: same } = await submit('B', '99213', '02', 7, 'A')
  t.has(await payer.adjudicate(same.id), { payable: 90_00, payment: { amount: 0 }, owed: 40_00 })

  const { wallet, passphraseFile } = network.network.people.find(({ name }) => name === 'diaz')
  const { nodes, genesis, directory } = network.network
  const commands = new CommandLine(directory)
  t.teardown(() => commands.stop())
  const options = [
    ...['--wallet', wallet, '--passphrase-file', passphraseFile],
    ...['--rpc', nodes[3].rpc, '--genesis', genesis, '--portal', network.gateway(4).portal],
  ]
  const asPayer = (...args) => commands.run('claim', ...args, ...options)
  const { claim: stray } = await submit('C', '99213', '16', 7, 'PAID-ON-PAPER')
  const held = await asPayer('adjudicate', stray.id)
  t.match(held, { code: 5, stdout: /waits for review[^]*original of this replacement is unknown/ })
  await t.rejects(payer.review(stray.id, { line: 2, allowed: 1 }), { code: 'CLAIM_OUT_OF_TURN' })
  const reviewed = await asPayer('review', stray.id, '--line', '1', '--allow', '55.5')
  t.match(reviewed, {
    code: 0,
    stdout: /payable +55\.50\nset against debt +40\.00\nto pay +15\.50/,
  })
  t.equal((await payer.review(stray.id, { line: 1, allowed: 55_50 })).payable, 55_50, 'a repeat')
  await t.rejects(payer.review(stray.id, { line: 1, allowed: 1 }), { code: 'CLAIM_OUT_OF_TURN' })
  t.match((await asPayer('list')).stdout, /owes north-university 40\.00/)
  t.match(await asPayer('refund', raised.id, '--amount', '40'), { stderr: /administrator/ })

  const CHANGED = { code: 'CLAIM_AMOUNT_CHANGED' }
  const refund = (amount) => payer.refund(raised.id, { inCoins: false, amount })
  await t.rejects(refund(130_00), CHANGED, 'a part was set against another claim')
  t.match(await asPayer('pay', stray.id, '--elsewhere'), { stderr: /15\.50, not 55\.50/ })
  t.equal((await refund(40_00)).owed, undefined)
  t.equal((await refund(40_00)).owed, undefined, 'a repeat')
  await t.rejects(refund(130_00), CHANGED, 'no repeat')
  t.match(await asPayer('pay', stray.id, '--elsewhere', '--amount', '15.50'), {
    stderr: /55\.50, not 15\.50/,
  })
  t.equal((await payer.pay(stray.id, { inCoins: false, amount: 55_50 })).state, 'settled')
}
