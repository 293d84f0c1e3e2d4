// The five routes by which FHIR arrives. Each sends resources as a user would, and returns its
// report under common names. `text` is all that the user is told.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runImport } from '../../main/sdk/portal.ts'
import { CommandLine } from '../helpers/command-lines.ts'

const ndjson = (resources) => resources.map((each) => JSON.stringify(each)).join('\r\n')

/** Holds back the end of each import's body, as a slow network would, until the result is called. */
export function holdUploads(t) {
  const { fetch } = globalThis
  const released = Promise.withResolvers()
  async function* slowly(bytes) {
    yield bytes.subarray(0, 1)
    await released.promise
    yield bytes.subarray(1)
  }
  t.capture(globalThis, 'fetch', (url, options) => {
    if (!/import$/i.test(String(url))) return fetch(url, options)
    const bytes = Buffer.from(options.body)
    const headers = { ...options.headers, 'content-length': String(bytes.length) }
    return fetch(url, { ...options, headers, body: slowly(bytes), duplex: 'half' })
  })
  return released.resolve
}

export async function openRoutes(t, net) {
  const { directory } = net.network
  const folder = net.folderOf(1)
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const commandLine = new CommandLine(directory, { STELE_PASSPHRASE: passphrase })
  t.teardown(() => commandLine.stop())
  const office = await net.person('adler')

  async function put(resources, ...flags) {
    const file = join(directory, 'one-way-in.ndjson')
    writeFileSync(file, ndjson(resources))
    const args = ['--config', join(folder, 'custodian.yaml'), '--fhir', file, '--json', ...flags]
    const { stdout, stderr } = await commandLine.run('record', 'put', ...args)
    const report = JSON.parse(stderr.split('\n').findLast((line) => line.startsWith('{')) ?? '{}')
    return { ...report, text: stdout + stderr }
  }

  return {
    async api(resources) {
      const entry = resources.map((resource) => ({
        resource,
        request: { method: 'PUT', url: `${resource.resourceType}/${resource.id}` },
      }))
      const bundle = { resourceType: 'Bundle', type: 'batch', entry }
      const { status, json, text } = await net.fhir(1, 'POST', '', bundle)
      assert.equal(status, 200, text)
      const answered = (code) =>
        resources.filter((_, at) => json.entry[at].response.status.startsWith(code)).length
      return { taken: answered('20'), refused: answered('4'), text }
    },
    async bulk(resources) {
      const headers = { 'content-type': 'application/fhir+ndjson' }
      const { status, json, text } = await net.fhir(
        1,
        'POST',
        '$import',
        ndjson(resources),
        headers,
      )
      assert.equal(status, 200, text)
      const { created, updated, unchanged, refused, enrolled } = Object.fromEntries(
        json.parameter.map(({ name, valueInteger }) => [name, valueInteger]),
      )
      return { stored: created + updated, alreadyStored: unchanged, refused, enrolled, text }
    },
    async put(resources) {
      const report = await put(resources)
      return { ...report, skipped: report.unrouted?.length }
    },
    load: (resources) => put(resources, '--first-load', '--threads', '1'),
    portal(resources) {
      const at = { member: 1, portal: net.gateway(1).portal }
      const file = { name: 'export.ndjson', bytes: Buffer.from(ndjson(resources)) }
      return runImport(office.client, at, file, { enrol: true }).then(
        (report) => ({ ...report, skipped: report.skippedPatients, text: JSON.stringify(report) }),
        ({ code, message }) => ({ text: `${code}: ${message}` }),
      )
    },
  }
}
