// Blocks and saved proofs are shown only if they verify. The chain has real signatures, and its
// voters change at block 3. Its nodes are scripted, so that they can lie, lag and prune.
import * as fc from 'fast-check'
import t from 'tap'
import { readSpent } from '../../client/actions/ask-aggregate.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import {
  checkLedgerProof,
  lookUpBlock,
  parseBlockQuery,
  readProofFile,
} from '../../client/ledger/index.ts'
import { bytes32 } from '../../docs/reference/spec/sample-chain.ts'
import { toHex } from '../../primitives/bytes.ts'
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { memberSetLink } from '../../primitives/member-history.ts'
import { encodeProofText } from '../../primitives/proof-bundle.ts'
import { finalitySchema, receiptBundle } from '../../primitives/receipt.ts'
import { ChangingChain, KNOWN, setOf } from '../helpers/changing-chain.ts'

const SEEDED = { seed: 175, numRuns: 100 }
const ledger = new ChangingChain(6, [[3, setOf(2, 3, 5, 6)]])
const history = (...links) => ({ links: links.map((link) => toHex(encode(memberSetLink, link))) })
const refusal = (code) => new SteleError({ code, message: code })
const PRUNED = { tx_status: { status: 'unknown', final: false, firstHeight: 6 } }
const RECOVERED = { chain_members: history(ledger.link(3), ledger.recovery(4, 3)) }

/** The answers of a node that proves one block by the certificate of the next. */
function proving(height) {
  const { receipt, certified } = ledger.bundle({ receiptAt: height, certified: height + 1 })
  const { block, ...leaf } = receipt
  const finality = {
    certificate: certified.certificate,
    descendant: { header: certified.header, path: block.path },
  }
  const bundle = {
    v: 1,
    chain: ledger.chain,
    ...leaf,
    header: block.header,
    height: BigInt(height),
    finality,
  }
  return {
    chain_block: { header: toHex(block.header), finality: toHex(encode(finalitySchema, finality)) },
    tx_status: { status: 'final', final: true },
    tx_receipt: { height, events: [], bundle: toHex(encode(receiptBundle, bundle)) },
  }
}

function connect(...scripts) {
  const nodes = scripts.map((script) => ({
    async request(method) {
      const answer = { chain_members: history(ledger.link(3)), ...script }[method]
      if (answer instanceof Error) throw answer
      return answer
    },
  }))
  return createClient({
    transport: { nodes: () => nodes },
    chain: chainFromGenesis(ledger.genesis),
  })
}

const check = async (content, client = connect({})) =>
  checkLedgerProof(client, await readProofFile(new Blob([content])))

t.test('a block verifies against the voters of its time', async (t) => {
  const { block } = await lookUpBlock(connect(proving(1)), { height: 1 })
  t.has(block, {
    hash: toHex(ledger.hashes[1]),
    parent: toHex(ledger.chain),
    certifiedHeight: 2,
    haveVotersChanged: true,
  })
  const later = await lookUpBlock(connect(proving(4)), { transaction: bytes32('tx 4') })
  t.same(
    later.block.signers.map(({ member }) => member),
    [2, 3, 5],
  )
  t.equal(later.block.haveVotersChanged, false)
})

t.test('a lookup says why it has no block, unless another node proves one', async (t) => {
  const height = { height: 5 }
  const transaction = { transaction: bytes32('tx 5') }
  for (const [kind, query, node] of [
    ['invalid', height, proving(4)],
    ['invalid', transaction, proving(4)],
    [
      'invalid',
      height,
      { chain_block: { ...proving(4).chain_block, header: proving(5).chain_block.header } },
    ],
    ['notFinal', height, { chain_block: { finality: null, summary: { final: false } } }],
    ['notFinal', transaction, { tx_status: { status: 'pending', final: false } }],
    ['pruned', height, { chain_block: { finality: null, summary: { final: true } } }],
    ['pruned', transaction, { tx_status: refusal('BLOCK_PRUNED') }],
    ['pruned', transaction, PRUNED],
    ['notFinal', transaction, { ...proving(5), tx_receipt: { bundle: null, height: 5 } }],
    ['notFound', height, { chain_block: refusal('RPC_NOT_FOUND') }],
  ]) {
    t.same(await lookUpBlock(connect(node), query), { kind })
    t.has(await lookUpBlock(connect(node, proving(5)), query), {
      kind: 'verified',
      hadInvalidAnswer: kind === 'invalid',
    })
  }
  const whole = { tx_status: { status: 'unknown', final: false } }
  t.same(await lookUpBlock(connect(PRUNED, whole), transaction), { kind: 'notFound' })
  const recovered = { ...RECOVERED, chain_block: refusal('RPC_NOT_FOUND') }
  t.same(await lookUpBlock(connect(proving(5), recovered), height), { kind: 'superseded' })
  const code = 'CLIENT_TIMED_OUT'
  await t.rejects(lookUpBlock(connect({ chain_block: refusal(code) }), height), { code })
})

t.test('every form of a proof verifies, until a recovery discards its block', async (t) => {
  const receipt = proving(5).tx_receipt
  const text = encodeProofText(ledger.bundle({ receiptAt: 5, stateAt: 6, certified: 6 }))
  for (const content of [
    text,
    Buffer.from(`\ufeff${text.trim()}\r\n`, 'utf16le'),
    encodeProofText(ledger.bundle({ receiptAt: 5, certified: 6, from: 4 })),
    JSON.stringify({ result: receipt }, null, 2),
    receipt.bundle,
    Buffer.from(receipt.bundle, 'hex'),
  ]) {
    t.equal((await check(content)).transaction.id, toHex(bytes32('tx 5')))
    await t.rejects(check(content, connect({}, RECOVERED)), { code: 'CLIENT_BLOCK_SUPERSEDED' })
  }
  t.has((await check(text)).state, { value: toHex(KNOWN[1]), block: { height: 6 } })
  await t.rejects(check(text, connect({ chain_members: refusal('CLIENT_TIMED_OUT') })), {
    code: 'CLIENT_UNREACHABLE',
  })
  for (const said of [{ height: 4 }, { events: {} }, { events: [{ name: 'granted' }] }])
    await t.rejects(check(JSON.stringify({ ...receipt, ...said })), {
      code: 'RECEIPT_CONTRADICTED',
    })
  for (const other of ['', '{}', 'Receipt: sharing of health records'])
    await t.rejects(check(other), { code: 'RECEIPT_UNREADABLE' })
})

t.test('a file cannot choose its own signers', async (t) => {
  const strangers = new ChangingChain(5, [[1, setOf(7, 8, 9)]])
  const formerVoters = new ChangingChain(5, [])
  for (const bundle of [
    strangers.bundle({ stateAt: 5, certified: 5, from: 4 }),
    formerVoters.bundle({ receiptAt: 5, certified: 5 }),
  ])
    await t.rejects(check(encodeProofText(bundle)), { code: 'CERTIFICATE_WRONG_MEMBER_SET' })
})

t.test('a receipt with a flipped bit is refused with a code', async (t) => {
  const bytes = Buffer.from(proving(5).tx_receipt.bundle, 'hex')
  const client = connect({})
  for (const bit of await fc.sample(fc.nat(8 * bytes.length - 1), SEEDED)) {
    const altered = bytes.with(bit >> 3, bytes[bit >> 3] ^ (1 << (bit & 7)))
    await t.rejects(
      check(altered, client),
      { code: /^(PROOF|CERTIFICATE|HISTORY|CODEC|RECEIPT)_/ },
      `bit ${bit}`,
    )
  }
})

t.test('a height or an id is read as people copy it', async (t) => {
  const locales = fc.constantFrom('en', 'de', 'fr')
  await fc.assert(
    fc.property(
      fc.maxSafeNat(),
      locales,
      (height, locale) =>
        parseBlockQuery(` Block ${height.toLocaleString(locale)}`).height === height,
    ),
    SEEDED,
  )
  for (const id of ['12'.repeat(32), 'ab'.repeat(32)])
    t.equal(toHex(parseBlockQuery(`"0x${id.toUpperCase()}"\n`).transaction), id)
  for (const typed of ['', '-1', '1.5', '1e3', '4 2', '1'.repeat(63)])
    t.equal(parseBlockQuery(typed), undefined, typed)
})

t.test('a question that a pruned block may hold is not said to be unpaid', async (t) => {
  const request = async () => PRUNED.tx_status
  const transport = { request, nodes: () => [transport] }
  const client = createClient({ transport, chain: chainFromGenesis(ledger.genesis) })
  await t.rejects(readSpent(client, bytes32('tx 5'), { waitMs: 1 }), {
    code: 'BLOCK_PRUNED',
    retryable: false,
  })
})
