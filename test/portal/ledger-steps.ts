// A visitor without an account checks each kind of saved proof, and opens blocks on the Network page.
import { readFileSync } from 'node:fs'
import { provePoint, signBatch } from '../../add-ons/devices/client/batch.ts'
import { fromHex, getBlock, getProof, toHex, verifyProof } from '../../client/index.ts'
import { newChallenge, parseStatement } from '../../main/sdk/portal.ts'
import { createSigner } from '../../primitives/signature.ts'
import { checkScreen, DESKTOP, goTo, see } from '../helpers/clients/browser.ts'

const press = (page, name) => page.getByRole('button', { name, exact: true }).first().click()

/** `path` is a proof that Activity saved, of a read for treatment. */
export async function ledgerSteps(t, network, openDevice, path) {
  const { client } = await network.person('ana')
  const saved = readFileSync(path, 'utf8')
  const { transaction: id, height } = verifyProof(saved, { genesis: client.chain.genesis }).receipt
  const { summary } = await getBlock(client, { height })
  const page = await openDevice(`${network.gateway(1).portal}/#/check`, DESKTOP, {})
  await proofSteps(t, page, { client, saved, id, summary })
  await blockSteps(t, page, { id, summary })
  t.strictSame(page.faults, [])
  await page.context().close()
}

async function proofSteps(t, page, { client, saved, id, summary }) {
  async function load(content, words) {
    const file = { name: 'proof', mimeType: 'text/plain', buffer: Buffer.from(content) }
    await page.getByLabel('Or a proof file').setInputFiles(file)
    await see(page, words)
  }
  const allowed = 'Access to records was allowed for treatment.'
  await load(saved, allowed)
  await see(page, 'Requested action')
  await see(page, 'Records in this permit')
  await checkScreen(t, page, 'ledger-proof')
  await press(page, 'Back')

  const receipt = await client.call('tx_receipt', { id })
  const state = { kind: 'account', id: client.signer().id }
  const account = await getProof(client, { state, checkpoint: fromHex(summary.parent) })
  const to = { chain: toHex(client.chain.id), member: 1 }
  const readings = { measure: 'heart-rate', source: 'watch', points: [[1000, 1000, 72]] }
  const point = provePoint(to, signBatch(createSigner(new Uint8Array(32).fill(7)), to, readings), 0)
  for (const [content, words] of [
    [JSON.stringify(receipt), allowed],
    [`${receipt.bundle}\n`, allowed],
    [account.text, 'The ledger held this entry'],
    [JSON.stringify([point]), 'Heart rate: 72'],
  ]) {
    await load(content, words)
    await press(page, 'Back')
  }
  await load(saved.replace(id, summary.hash), 'This proof is not valid')
  await load(saved.slice(0, 900), 'This is not a proof, or it is damaged')
  await load(JSON.stringify({ ...point, point: [1000, 1000, 60] }), 'This proof is not valid')
  await load(JSON.stringify({ ...receipt, bundle: null }), 'before the hospitals had signed it')
  await page.getByLabel('Your request link').fill(newChallenge(parseStatement('over 65')))
  await load(saved, 'This does not answer your request')
  t.match(page.sent.join(), 'chain_members')
  t.notMatch(page.sent.join(), new RegExp(`${id}|${summary.parent}`), 'proofs stay on the device')
}

async function blockSteps(t, page, { id, summary }) {
  let alter = (frame) => frame
  await page.routeWebSocket(/\/ws$/, (socket) => {
    socket.connectToServer().onMessage((frame) => socket.send(alter(frame)))
  })
  await goTo(page, '/network')
  await page.reload()
  const fact = (label) => page.locator(`dt:text-is("${label}") + dd`).innerText()
  async function find(typed, words) {
    await page.getByLabel('Block height or transaction id').fill(typed)
    await press(page, 'Find')
    await see(page, words)
  }
  await press(page, /^Open block/)
  await see(page, 'This device verified')

  await find(id.toUpperCase(), 'It was recorded without an error.')
  t.equal(await fact('Hash'), summary.hash)
  t.equal(await fact('Parent’s hash'), summary.parent)
  t.equal(await fact('Transactions'), String(summary.transactions))
  t.match(await fact('Signed by'), /City Hospital|Lakeside Clinic/)
  await checkScreen(t, page, 'block', [id, summary.hash, summary.parent])
  t.notMatch(page.url(), id)
  await press(page, 'Open the parent')
  await see(page, `Block ${summary.height - 1}`)
  t.equal(await fact('Hash'), summary.parent)

  await find(id.slice(1), 'all 64 characters')
  await find('9,000,000', 'No node that answered knows')
  await find('0', 'This is the genesis')
  await find('ab'.repeat(32), 'No node that answered knows')
  alter = (frame) => frame.replaceAll(summary.parent, summary.hash)
  await find(String(summary.height), 'failed verification, so nothing is shown')
  t.equal(await page.locator('dd').count(), 0)
  alter = (frame) => frame
  await press(page, 'Look again')
  t.equal(await fact('Hash'), summary.hash)
  t.notMatch(await page.content(), id, 'a block lists no transaction id')
}
