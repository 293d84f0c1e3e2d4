// The browser's reader of governance.json, and the figures of the Network page.
import * as fc from 'fast-check'
import t from 'tap'
import { openGovernanceKey } from '../../client/portal/governance-key.ts'
import { MONITOR, ratesOf } from '../../client/portal/network-monitor.ts'
import { spareNodes } from '../../primitives/spare-nodes.ts'
import { countPacksAtRisk } from '../../gateway/portal/staff/upkeep.ts'
import {
  describeBackup,
  describeCertificate,
  describePacks,
} from '../../portal/network/upkeep-findings.ts'
import { KEYSTORE_TEST_COST, sealJson } from '../../keystore/keystore.ts'
import { toHex } from '../../primitives/bytes.ts'
import { createSigner } from '../../primitives/signature.ts'

const seal = (kind, secret, passphrase) =>
  sealJson(kind, { governance: 'public' }, secret, passphrase, KEYSTORE_TEST_COST)

t.test('the browser opens what the keystore sealed, whatever the passphrase', async (t) => {
  const seeds = fc.uint8Array({ minLength: 32, maxLength: 32 })
  const passphrases = fc.string({ unit: 'grapheme', minLength: 1 })
  const opens = fc.property(seeds, passphrases, async (seed, passphrase) => {
    const file = await seal('stele-governance', { governance: toHex(seed) }, passphrase)
    const { publicKey } = await openGovernanceKey(file, passphrase)
    return toHex(publicKey) === toHex(createSigner(seed).publicKey)
  })
  await t.resolves(fc.assert(opens, { seed: 25, numRuns: 10 }))
})

t.test('each fault of a key file has its own code', async (t) => {
  const secret = { governance: '07'.repeat(32) }
  const file = await seal('stele-governance', secret, 'right')
  const cases = [
    [file, 'wrong', 'KEYSTORE_WRONG_PASSPHRASE'],
    [file.replace(': "public"', ': "altered"'), 'right', 'KEYSTORE_DAMAGED'],
    [await seal('stele-operator', secret, 'right'), 'right', 'KEYSTORE_KIND'],
    [await seal('stele-governance', {}, 'right'), 'right', 'KEYSTORE_MALFORMED'],
    ['<html>', 'right', 'KEYSTORE_MALFORMED'],
  ]
  for (const [text, passphrase, code] of cases)
    await t.rejects(openGovernanceKey(text, passphrase), { code })
})

t.test('reading can stop before writing does', async (t) => {
  const four = { voters: 4, writes: 3, finality: 3 }
  t.strictSame(spareNodes({ ...four, reachable: 4 }), { writing: 1, reading: 1 })
  t.strictSame(spareNodes({ ...four, reachable: 2 }), { writing: -1, reading: -1 })
  const three = { voters: 3, writes: 2, finality: 2, reachable: 3 }
  t.equal(spareNodes({ ...four, reachable: 4 }, { needingEveryHolder: 9 }).reading, 0)
  t.strictSame(spareNodes(three), { writing: 1, reading: 0 })
})

t.test('throughput counts each block in its step, and leaves out older ones', async (t) => {
  const { stepMs } = MONITOR
  const now = 100 * stepMs
  const blocks = [
    [now + 5, 10],
    [now - 1, 20],
    [now - 2 * stepMs - 1, 5],
    [now - 9 * stepMs, 1_000],
  ]
  t.strictSame(ratesOf(blocks, now - 3 * stepMs, now), [
    [now - 2 * stepMs, 0.5],
    [now - stepMs, 0],
    [now, 3],
  ])
})

t.test('packs at risk are counted, and a figure in doubt is never called good', async (t) => {
  const members = [1, 2, 3].map((member) => ({ member, present: member < 3 }))
  const group = (custodian, packs, live) => ({ custodian, packs, live, threshold: 2 })
  const safe = [group(1, 100, [1, 2, 4]), group(2, 7, []), { ...group(1, 9, []), lost: true }]
  const shown = (changes) =>
    describePacks(
      countPacksAtRisk({ members, groups: safe, checking: [], asOf: {}, ...changes }, 1),
    )
  t.match(shown({}), { verdict: 'good', detail: /^None of 100\./ })
  t.match(shown({ groups: [...safe, group(1, 20, [1, 2]), group(3, 3, [1])] }), {
    verdict: 'danger',
    detail: /^23 of 123 .* 3 cannot be opened/,
  })
  for (const { verdict } of [
    shown({ checking: [2] }),
    shown({ isPartial: true }),
    shown({ asOf: { stale: true } }),
    describePacks(null),
    describeBackup(null),
    describeBackup({ lastMs: 1, state: 'unchecked' }),
    describeCertificate(null),
  ])
    t.equal(verdict, 'unknown')
})
