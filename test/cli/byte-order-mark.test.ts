// Each reader of users' JSON and YAML files gives the same result with a byte order mark.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { institutionAccount } from '../../client/account.ts'
import { buildTransaction } from '../../client/transaction.ts'
import { createWallet } from '../../client/wallet.ts'
import { readDetails } from '../../cli/support/audit-details-file.ts'
import { memberFileText, readMemberFile } from '../../cli/support/member-file.ts'
import { readParameters } from '../../cli/commands/member/parameters-file.ts'
import { readReceiptFile } from '../../cli/commands/verify/receipt-file.ts'
import { readTransactionFile } from '../../cli/commands/tx/transaction-file.ts'
import { readYamlFile } from '../../datasets/anonymize/definition-file.ts'
import { readForm } from '../../datasets/federated/files.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { cardOf, readCard } from '../../institution/enrolment/card-file.ts'
import { readKeystore } from '../../keystore/keystore.ts'
import { loadConfig } from '../../node/config/config.ts'
import { peersFileText, readPeersFile } from '../../node/membership/roster.ts'
import { toHex } from '../../primitives/bytes.ts'
import { struct, toJson, u32 } from '../../primitives/codec.ts'
import { chainParameters, genesisSchema } from '../../primitives/genesis.ts'
import { seed, testGenesis } from '../client/fake-node.ts'

const genesis = testGenesis()
const wallet = createWallet({ chain: seed(1) })
wallet.addRelation(1)
const { bytes } = buildTransaction({
  chain: seed(1),
  account: institutionAccount(seed(1), 1, seed(1)),
  contract: 'consent',
  call: 'revoke',
  args: { seq: 1n, consent: seed(2) },
})
const json = JSON.stringify
const nodes = genesis.members.map(({ member, nodes: [node] }) => ({ ...node!, member }))

const READERS: Record<string, [(path: string) => unknown, string]> = {
  genesis: [readGenesis, json(toJson(genesisSchema, genesis))],
  member: [readMemberFile, memberFileText(genesis.members[0]!)],
  parameters: [readParameters, json(toJson(chainParameters, genesis.parameters))],
  details: [readDetails, json({ who: 'Dr Müller' })],
  receipt: [readReceiptFile, json({ bundle: '80' })],
  transaction: [readTransactionFile, json({ transaction: toHex(bytes) })],
  card: [readCard, cardOf(wallet, 0)],
  keystore: [readKeystore, '{}'],
  peers: [readPeersFile, peersFileText({ height: 1, nodes })],
  form: [(path) => readForm(path, struct({ k: u32 }), 'form'), json({ k: 5 })],
  definition: [readYamlFile, 'k: 5'],
  configuration: [loadConfig, 'version: 1\nnode: 1\ngenesis: g\ndataDir: données\nkeystore: k'],
}

for (const [name, [read, text]] of Object.entries(READERS)) {
  t.test(name, async (t) => {
    const path = join(t.testdir(), 'file')
    const readAs = async (content: string | Buffer) => {
      writeFileSync(path, content, { mode: 0o600 })
      return read(path)
    }
    const plain = await readAs(text)
    const marked = `\ufeff${text}`
    t.strictSame(await readAs(marked), plain, 'UTF-8')
    t.strictSame(await readAs(Buffer.from(marked, 'utf16le')), plain, 'UTF-16LE')
    t.strictSame(await readAs(Buffer.from(marked, 'utf16le').swap16()), plain, 'UTF-16BE')
  })
}

t.test('a member file that is not JSON is refused with its line', async (t) => {
  const path = join(t.testdir({ file: '\ufeff{\n"version": 1,\n}' }), 'file')
  t.throws(() => readMemberFile(path), { details: { rule: 'must be JSON', line: 3 } })
})
