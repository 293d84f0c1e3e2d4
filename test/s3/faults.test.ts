// The S3 client against responses that a healthy store does not give, and its settings.
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { Command } from 'commander'
import * as fc from 'fast-check'
import t from 'tap'
import { Value } from 'typebox/value'
import { backupOptions, placeOf } from '../../cli/commands/backup/options.ts'
import { S3Client } from '../../host/s3/client.ts'
import { bucketUrl, readCredentials } from '../../host/s3/config.ts'
import { parseXml } from '../../host/s3/xml.ts'
import { placeAt } from '../../node/backup/backup-storage.ts'
import { backupSchema } from '../../node/config/backup.ts'
import { sleep } from '../../primitives/async/retry.ts'
import { VaultBucket } from '../../vault/s3/bucket.ts'
import { moveVault } from '../../vault/s3/move.ts'
import { preparePlace } from '../../vault/s3/placement.ts'
import { testDirectory } from '../helpers/directory.ts'
import { manualTimers } from '../helpers/time/manual-timers.ts'
import { PARTS } from '../vault/driver-cases.ts'

const KEYS = 'aws_access_key_id = id\naws_secret_access_key = secret\n'

function fileWith(t, text: string): string {
  const path = join(testDirectory(t), 'credentials')
  writeFileSync(path, text)
  return path
}

async function serve(t, respond, options = {}) {
  const seen: string[] = []
  const server = createServer((request, response) => {
    seen.push(request.method!)
    request.resume().on('end', () => respond(response, request, seen.length))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close().closeAllConnections())
  const endpoint = `http://127.0.0.1:${server.address().port}`
  const config = { endpoint, bucket: 'bucket', credentialsFile: fileWith(t, KEYS) }
  return { client: new S3Client(config, { attempts: 2, ...options }), seen, config }
}

t.test('server errors and cut responses are retried, a bounded number of times', async (t) => {
  const flaky = await serve(t, (response, _request, count) =>
    count === 1
      ? response.writeHead(200, { 'content-length': 9 }).write('cut', () => response.destroy())
      : response.end('whole'),
  )
  t.equal(Buffer.from(await flaky.client.get('key')).toString(), 'whole')
  const down = await serve(t, (response) => response.writeHead(502).end())
  await t.rejects(down.client.head('key'), { code: 'S3_UNAVAILABLE', details: { status: 502 } })
  t.equal(down.seen.length, 2)
  const silent = await serve(t, () => {}, { timeoutMs: 20 })
  await t.rejects(silent.client.get('key'), { details: { reason: 'timeout' }, retryable: true })
})

t.test('what is not S3 is never taken for an absent object or an empty bucket', async (t) => {
  for (const status of [404, 200, 307]) {
    const { client, seen } = await serve(t, (response) =>
      response.writeHead(status, { location: '/other' }).end('<html>a proxy</html>'),
    )
    await t.rejects(client.list().next(), { code: 'S3_REFUSED' })
    t.equal(seen.length, 1, 'no retry, and no redirect')
    await t.rejects(client.head('key'), { code: 'S3_REFUSED' })
    await t.rejects(client.range('key', 5, 5), { code: 'S3_REFUSED' })
  }
})

t.test('an upload that ends with an error in a 200 fails, and is aborted', async (t) => {
  const { client, seen } = await serve(t, (response, { url }) =>
    response.end(
      url.includes('uploads=')
        ? '<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>'
        : '<Error><Code>InvalidPart</Code></Error>',
    ),
  )
  await t.rejects(client.upload('key', [Buffer.alloc(15)], { partBytes: 10 }), {
    details: { reason: 'InvalidPart' },
  })
  t.strictSame(seen, ['POST', 'PUT', 'PUT', 'POST', 'DELETE'])
})

const BEGUN =
  '<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>'
const upload = (client) => client.upload('key', [Buffer.alloc(15)], { partBytes: 10 })

t.test(
  'an upload may take longer than the limit to end, while the store sends blanks',
  async (t) => {
    const advance = manualTimers(t, (ms) => ms >= 1000 && ms < 1500)
    const respond = async (response, { method, url }) => {
      if (url.includes('uploads=') || method !== 'POST') return response.end(BEGUN)
      for (let blank = 0; blank < 30; blank++) {
        response.write(' ')
        await sleep(5)
        advance(50)
      }
      response.end('<?xml version="1.0"?><CompleteMultipartUploadResult/>')
    }
    const { client, seen } = await serve(t, respond, { timeoutMs: 1000 })
    t.equal(await upload(client), 15)
    t.strictSame(seen, ['POST', 'PUT', 'PUT', 'POST'])
  },
)

t.test('an upload whose last answer is lost counts only if its object is there', async (t) => {
  const ending = (object) =>
    serve(t, (response, { method, url }, count) => {
      if (method === 'HEAD') return response.writeHead(object ? 200 : 404, object).end()
      if (url.includes('uploads=') || method !== 'POST') return response.end(BEGUN)
      if (count === 4) return response.destroy()
      response.writeHead(404).end('<Error><Code>NoSuchUpload</Code></Error>')
    })
  const made = {
    'content-length': 15,
    'last-modified': new Date(Date.now() + 60_000).toUTCString(),
  }
  t.equal(await upload((await ending(made)).client), 15)
  const older = { ...made, 'last-modified': new Date(0).toUTCString() }
  for (const object of [undefined, older, { ...made, 'content-length': 14 }])
    await t.rejects(upload((await ending(object)).client), { details: { reason: 'NoSuchUpload' } })
})

t.test('a store without conditional writes is asked first', async (t) => {
  let isStored = false
  const { client, seen } = await serve(t, (response, { method, headers, url }) => {
    if ('if-none-match' in headers)
      return response.writeHead(501).end('<Error><Code>NotImplemented</Code></Error>')
    if (method === 'PUT') isStored = true
    if (isStored)
      return response
        .writeHead(200, { 'content-length': 0, 'last-modified': new Date().toUTCString() })
        .end()
    if (url.includes('list-type'))
      return response.end('<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>')
    response.writeHead(404).end('<Error><Code>NoSuchKey</Code></Error>')
  })
  await client.put('key', Buffer.from('a'), { ifAbsent: true })
  t.ok(isStored)
  await t.rejects(client.put('key', Buffer.from('b'), { ifAbsent: true }), { code: 'S3_CONFLICT' })
  t.equal(seen.at(-1), 'HEAD')
})

t.test('a request to slow down uses up no attempt, and stopping ends the wait', async (t) => {
  const slowDown = (response) => response.writeHead(503).end('<Error><Code>SlowDown</Code></Error>')
  const busy = await serve(t, (response, _request, count) =>
    count <= 3 ? slowDown(response) : response.end('whole'),
  )
  t.equal(Buffer.from(await busy.client.get('key')).toString(), 'whole')
  const stop = new AbortController()
  const respond = (response) =>
    slowDown(response).on('finish', () => setTimeout(() => stop.abort(), 50))
  const { client } = await serve(t, respond, { signal: stop.signal })
  await t.rejects(client.get('key'), { code: 'S3_UNAVAILABLE' })
})

const refuse = (response, status, code) =>
  response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`)
const OBJECT = { 'content-length': 0, 'last-modified': new Date(0).toUTCString() }

t.test('every 503 is a request to slow down, a bounded number of times', async (t) => {
  const advance = manualTimers(t, (ms) => ms >= 100 && ms < 10_000 && !Number.isInteger(ms))
  const ticking = setInterval(() => advance(10_000), 1)
  t.teardown(() => clearInterval(ticking))
  const { client, seen } = await serve(t, (response) => refuse(response, 503, 'SlowDownWrite'))
  await t.rejects(client.head('key'), { code: 'S3_UNAVAILABLE', details: { status: 503 } })
  t.equal(seen.length, 9)
  await t.rejects(client.put('key', Buffer.alloc(1)), { details: { reason: 'SlowDownWrite' } })
  t.equal(seen.length, 18)
})

t.test('a 400 to HEAD reloads the credentials', async (t) => {
  const { client, seen, config } = await serve(t, (response, { headers }) =>
    response.writeHead(headers['x-amz-security-token'] === 'renewed' ? 200 : 400, OBJECT).end(),
  )
  await t.rejects(client.head('key'), { code: 'S3_DENIED' })
  t.equal(seen.length, 1, 'the same credentials are not tried again')
  writeFileSync(config.credentialsFile, `${KEYS}aws_session_token = renewed\n`)
  t.match(await client.head('key'), { size: 0 })
})

t.test('a conditional write that crossed another is repeated with its condition', async (t) => {
  const { client } = await serve(t, (response, { headers }, count) => {
    if (count === 1) return refuse(response, 409, 'ConditionalRequestConflict')
    response.writeHead('if-none-match' in headers ? 412 : 200).end()
  })
  await t.rejects(client.put('key', Buffer.alloc(1), { ifAbsent: true }), { code: 'S3_CONFLICT' })
})

t.test("a claim whose answer is lost succeeds only if the mark is this node's", async (t) => {
  async function claimAgainst(winner) {
    let mark
    const { config } = await serve(t, (response, { method, url }) => {
      if (url.includes('versioning')) return response.end('<VersioningConfiguration/>')
      if (method === 'GET') return mark ? response.end(mark) : refuse(response, 404, 'NoSuchKey')
      if (mark) return refuse(response, 412, 'PreconditionFailed')
      mark = winner
      response.destroy()
    })
    return new VaultBucket(config, 'owner', PARTS).claim({ force: false })
  }
  await t.resolves(claimAgainst('owner'))
  await t.rejects(claimAgainst('another'), { code: 'VAULT_NOT_OWNED' })
})

t.test('a refusal names its operation', async (t) => {
  const listed =
    '<ListMultipartUploadsResult><Upload><Key>a</Key><UploadId>1</UploadId></Upload></ListMultipartUploadsResult>'
  for (const [operation, ask, answers = []] of [
    ['GetObject', (client) => client.get('key')],
    ['HeadObject', (client) => client.head('key')],
    ['PutObject', (client) => client.put('key', Buffer.alloc(1))],
    ['DeleteObject', (client) => client.delete('key')],
    ['ListObjectsV2', (client) => client.list().next()],
    ['GetBucketVersioning', (client) => client.isVersioned()],
    ['ListMultipartUploads', (client) => client.abortUploads('')],
    ['AbortMultipartUpload', (client) => client.abortUploads(''), [listed]],
    ['CreateMultipartUpload', upload],
    ['UploadPart', upload, [BEGUN]],
    ['CompleteMultipartUpload', upload, [BEGUN, '', '']],
  ]) {
    const { client } = await serve(t, (response) =>
      answers.length > 0 ? response.end(answers.shift()) : refuse(response, 403, 'AccessDenied'),
    )
    await t.rejects(ask(client), { code: 'S3_DENIED', details: { operation } }, operation)
  }
})

t.test('a refused clean-up only warns, but a refused vault stops the start', async (t) => {
  let denied = 'uploads='
  const { config } = await serve(t, (response, { url }) => {
    if (url.includes(denied)) return refuse(response, 403, 'AccessDenied')
    if (url.includes('list-type')) return response.end('<ListBucketResult/>')
    response.end(url.includes('versioning') ? '<VersioningConfiguration/>' : 'owner')
  })
  const warned = []
  const logger = { ...PARTS.logger, warn: ({ error }) => warned.push(error.details.operation) }
  const parts = { ...PARTS, logger }
  const directory = `${config.credentialsFile}-vault`
  const place = { driver: 's3', directory, s3: config, owner: 'owner' }
  await preparePlace(place, parts)
  await moveVault(place, { to: 's3', deleteSource: true }, parts)
  t.strictSame(warned, ['ListMultipartUploads', 'ListMultipartUploads'])
  denied = 'stele-vault'
  await t.rejects(preparePlace(place, parts), { code: 'S3_DENIED' })
})

t.test("a backup's bucket takes the settings of the vault's", async (t) => {
  // Opening a place sends nothing.
  const to = 's3://backups/stele'
  const credentialsFile = fileWith(t, KEYS)
  const s3 = {
    endpoint: 'http://s3.invalid',
    credentialsFile,
    allowInsecure: true,
    virtualHosted: true,
  }
  t.ok(Value.Check(backupSchema.properties.s3, s3))
  t.equal((await placeAt(to, s3)).location, to)
  const byHand = (...flags) => {
    const args = ['--s3-credentials', credentialsFile, '--s3-endpoint', ...flags]
    return placeOf(to, backupOptions(new Command()).parse(args, { from: 'user' }).opts())
  }
  await t.rejects(byHand(s3.endpoint), { message: /--s3-allow-insecure/ })
  t.equal((await byHand(s3.endpoint, '--s3-allow-insecure')).location, to)
  await t.rejects(byHand('http://127.0.0.1', '--s3-virtual-hosted'), { message: /a host name/ })
})

t.test('credentials come from one profile in a file, or from the environment', async (t) => {
  const expected = { accessKeyId: 'id', secretAccessKey: 'secret' }
  const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }
  t.strictSame(readCredentials(undefined, env), expected)
  const windows = `\ufeff[default]\n${KEYS}`.replaceAll('\n', '\r\n')
  t.strictSame(readCredentials(fileWith(t, windows), {}), expected)
  t.throws(() => readCredentials(undefined, {}), { code: 'S3_CREDENTIALS' })
  t.throws(() => readCredentials(fileWith(t, ''), env), { code: 'S3_CREDENTIALS' })
  t.throws(() => readCredentials(fileWith(t, KEYS + KEYS)), { message: /several profiles/ })
})

t.test('an endpoint beyond loopback needs TLS', async (t) => {
  const url = (endpoint, more = {}) => bucketUrl({ endpoint, bucket: 'b', ...more })
  for (const endpoint of [
    'http://s3.invalid',
    'https://a:b@s3.invalid',
    'https://s3.invalid/b',
    '',
  ])
    t.throws(() => url(endpoint), { code: 'S3_SETTINGS_INVALID' }, endpoint)
  t.equal(url('http://s3.invalid', { allowInsecure: true }), 'http://s3.invalid/b/')
  t.equal(url('https://s3.invalid:9', { virtualHosted: true }), 'https://b.s3.invalid:9/')
})

t.test('escaped text is read back, and a cut document is refused', async (t) => {
  const property = fc.property(fc.string(), fc.nat(), (text, cut) => {
    const xml = Buffer.from(
      `<a><b>${text.replace(/[<>&]/g, (c) => `&#${c.charCodeAt(0)};`)}</b></a>`,
    )
    const isRefused = parseXml(xml.subarray(0, cut % xml.length)) === undefined
    return isRefused && parseXml(xml).children[0].text === text
  })
  await t.resolves(fc.assert(property, { seed: 1 }))
})
