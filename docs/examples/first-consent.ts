import { readFileSync } from 'node:fs'
import * as stele from 'stele'
import { readGenesis, readKeys } from 'stele/node'

// Connect to a network started with `stele dev --data net --port-base 8500`.
const [url = 'http://127.0.0.1:8500', folder = 'net'] = process.argv.slice(2)
const genesis = readGenesis(`${folder}/genesis.json`)
const network = { transport: stele.http(url), chain: stele.chainFromGenesis(genesis) }

// The hospital signs with its operator key.
const { name, member } = genesis.members[0]!
const passphrase = readFileSync(`${folder}/${name}/passphrase`, 'utf8').trim()
const keys = await readKeys(`${folder}/${name}/operator.json`, 'operator', passphrase)
const account = stele.institutionAccount(network.chain.id, member, keys.sign, keys.seal)
const hospital = stele.createClient({ ...network, account })

// The patient creates a wallet, and the hospital enrols its public keys.
const wallet = stele.createWallet({ chain: network.chain.id })
wallet.addRelation(member)
const enrolled = await stele.enrolAccount(hospital, { kind: 'patient', keys: wallet.keys(0) })
wallet.setAccount(0, enrolled.account)
const patient = stele.createClient({ ...network, account: wallet.account(0) })
await stele.checkAccount(patient, wallet, 0) // Throws if the account has anyone else's key.

// The patient lets the hospital read test results for 30 days. The receipt verifies offline.
const { receipt } = await stele.grantConsent(
  patient,
  { grantee: { member }, types: ['Observation'], purposes: ['TREAT'], days: 30 },
  wallet.tags(0),
)
console.log(stele.formatReceiptReport(stele.verifyReceipt(receipt.bundle!, { genesis })))
