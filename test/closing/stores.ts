// Opens what the custodians and gateways keep, with their institutions' keys, while they run. It
// finds the stores by walking the folders, and lists as `unopened` the files that it does not know.
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { inflateRawSync } from 'node:zlib'
import { entryContent } from '../../client/packs/open-entries.ts'
import { LAYOUT } from '../../custodian/candidates/fact-store.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { LogFiles } from '../../custodian/labels/log-files.ts'
import { Lookup } from '../../custodian/lookup/lookup.ts'
import { CustodianKeys, masterKeyOf } from '../../custodian/stores/master-key.ts'
import { download } from '../../institution/charts/read-entries.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { deriveSecret, gatewayKeyOf } from '../../gateway/database/key.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { entriesInPack, openEntry } from '../../privacy/packs/pack-format.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { fileCipher } from '../../storage/file-cipher.ts'
import { IndexDb } from '../../storage/index-db.ts'
import { eventually } from '../helpers/dev.ts'
import { whileSettled } from '../helpers/time/settled.ts'
import { queuedAt } from './queues.ts'
import { Sightings, wordsIn } from './words.ts'

const valueBytesMax = 0xffff_ffff

/**
 * Key files, locks, cursors, and indexes of ids and versions. They are searched as they are.
 * One that is being replaced also exists for a moment with the ending `.new`.
 */
const WITHOUT_CONTENT =
  /^(?:key\.json|lock(?:\.pid)?|erasures|cursor|dealings|repairs|links|recovery|known-height|compactions-\d+|(?:progress|terms)\.db(?:-\w+)?)(?:\.new)?$/

/** The custodian compresses its backup copies. */
function inflated(bytes) {
  try {
    return inflateRawSync(bytes)
  } catch (error) {
    if (!error.code?.startsWith('Z_')) throw error
    return ''
  }
}

async function searchFolder(seen, root, keyOf, special = {}, folder = root) {
  const name = relative(root, folder)
  const place = `${basename(root)}/${name}`
  if (name in special) return special[name](folder, place)
  if (existsSync(join(folder, 'check'))) {
    const appended = existsSync(join(folder, 'objects'))
    const files = new EncryptedFiles({ directory: folder, valueBytesMax, appended }, keyOf(name))
    for await (const { id, value } of files.entries()) seen.add(place, id).add(place, value)
    return
  }
  for (const each of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, each.name)
    if (each.isDirectory()) await searchFolder(seen, root, keyOf, special, path)
    if (!each.isFile()) continue
    if (each.name === 'candidates.db') searchCandidates(seen, path, keyOf(name))
    else if (each.name === 'timeline.db') searchTimeline(seen, path, keyOf(name))
    else if (!WITHOUT_CONTENT.test(each.name) && !/^(?:candidates|timeline)\.db-/.test(each.name))
      seen.unopened.push(join(place, each.name))
    seen.add(join(place, each.name), readFileSync(path))
  }
}

/** SQLite also reads the rows that are still in its write-ahead log. */
function searchCandidates(seen, path, masterKey) {
  const { decrypt } = fileCipher(masterKey, valueBytesMax)
  const db = IndexDb.read(path, LAYOUT)
  const sealed = `SELECT patient, facts FROM blocks UNION ALL SELECT patient, summary FROM blocks
    UNION ALL SELECT patient, value FROM checkpoints`
  try {
    for (const { patient, facts } of db.all(sealed))
      seen.add('custodian/search/candidates.db', decrypt(toHex(patient), facts).value)
  } finally {
    db.close()
  }
}

function searchTimeline(seen, path, masterKey) {
  const { decrypt, mac } = fileCipher(masterKey, valueBytesMax)
  const db = IndexDb.read(path, { version: 2 })
  try {
    for (const { key, sealed } of db.all(
      'SELECT key, sealed FROM versions UNION ALL SELECT key, sealed FROM due',
    ))
      seen.add('custodian/search/timeline.db', decrypt(toHex(mac('name', key)), sealed).value)
  } finally {
    db.close()
  }
}

/** Opening a lookup may write to it, so this reads a copy. */
function searchLookups(seen, folder, masterKey, scratch) {
  const copy = mkdtempSync(join(scratch, 'lookups-'))
  cpSync(folder, copy, { recursive: true })
  for (const name of readdirSync(copy).filter((each) => each.endsWith('.db'))) {
    const lookup = new Lookup(join(copy, name), masterKey, basename(name, '.db'))
    try {
      for (const row of lookup.numbers('rows'))
        seen.add(`custodian/lookups/${name}`, JSON.stringify(lookup.read(row)))
    } finally {
      lookup.close()
    }
  }
  rmSync(copy, { recursive: true })
}

/** The type and the words of each entry that the keys open, by slot. */
async function openPack(client, { pack, entries }) {
  const { items } = await client.callSigned('index_packs', { packs: [toHex(pack)] })
  // The pack is not on the ledger yet, or belongs to an erased chart.
  if (items[0] === null) return undefined
  const stored = { blob: fromHex(items[0].blob), size: BigInt(items[0].size) }
  const sealed = entriesInPack(await download(client, stored, new AbortController().signal))
  const slots = new Map()
  for (const { slot, key } of entries) {
    const entry = { ...openEntry(pack, sealed.get(slot), 'body', key), pack, slot }
    const content = await entryContent(client, entry, valueBytesMax, {})
    const parts = [entry.descriptor, entry.body.note, content, inflated(content)]
    const type = /"resourceType":"(\w+)"/.exec(Buffer.from(entry.descriptor))?.[1] ?? 'an entry'
    slots.set(slot, { type, words: parts.flatMap((part) => [...wordsIn(part)]).join(' ') })
  }
  return slots
}

/** Returns a function that adds what one member's stores hold now to its argument. */
async function openMember(net, member) {
  const folder = net.folderOf(member)
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const custodian = loadCustodianConfig(join(folder, 'custodian.yaml'))
  const gateway = loadGatewayConfig(net.gateway(member).config)
  const gatewayKey = await gatewayKeyOf(gateway, passphrase)
  // Anyone may have kept a pack's ciphertext, so an entry counts for as long as its key exists.
  const packs = new Map()

  return async (seen, subjects) => {
    const masterKey = await masterKeyOf(custodian, passphrase)
    const keys = new CustodianKeys({ directory: custodian.dataDir }, masterKey)
    await forEachBounded(await Array.fromAsync(keys.packs.all()), 8, async (held) => {
      const id = toHex(held.pack)
      const slots = packs.get(id) ?? (await openPack(net.institution(member).client, held))
      if (slots === undefined) return
      packs.set(id, slots)
      for (const { type, words } of held.entries.map(({ slot }) => slots.get(slot)))
        seen.add(`${type} in a pack`, words)
    })
    await searchFolder(seen, custodian.dataDir, () => masterKey, {
      lookups: (path) => searchLookups(seen, path, masterKey, net.network.directory),
      async labels(path, place) {
        const logs = new LogFiles(path, masterKey)
        for (const subject of subjects.filter((each) => logs.changeToken(each) !== undefined))
          await logs.read(subject, (frame) => seen.add(place, frame))
      },
    })
    const storeKey = (name) => deriveSecret(gatewayKey, `store ${name}`)
    await searchFolder(seen, gateway.file(gateway.dataDir), storeKey)
    for (const node of net.network.nodes)
      for (const content of await queuedAt(join(node.folder, 'data'), gatewayKey, member))
        seen.add(`the queue at node ${node.id}`, content)
    for (const name of readdirSync(folder).filter((each) => each.endsWith('.log')))
      seen.add(name, readFileSync(join(folder, name)))
  }
}

/**
 * Searches the stores once background work has ended, and while no task runs. The follower of
 * permits is no task, and may replace its cursor meanwhile. So a search that fails is repeated.
 */
export const searchSettled = (searchStores, stories) =>
  whileSettled(() => eventually(() => searchStores(stories), Boolean))

/** Returns a search that looks at once, and so can fail because a process replaces a file. */
export async function openStores(net) {
  const members = [await openMember(net, 1), await openMember(net, 2)]
  return async function searchStores(stories) {
    const seen = Object.assign(new Sightings(), { unopened: [] })
    const accounts = new Set(stories.flatMap(({ patient, account }) => [patient.id, account]))
    for (const search of members)
      await search(
        seen,
        [...accounts].map((id) => fromHex(id)),
      )
    return seen
  }
}
