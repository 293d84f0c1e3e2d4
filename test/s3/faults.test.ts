// The S3 client against responses that a healthy store does not give, and its settings.
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import { S3Client } from '../../host/s3/client.ts'
import { bucketUrl, readCredentials } from '../../host/s3/config.ts'
import { parseXml } from '../../host/s3/xml.ts'
import { testDirectory } from '../helpers/directory.ts'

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
  return { client: new S3Client(config, { attempts: 2, ...options }), seen }
}

t.test('server errors and cut responses are retried, a bounded number of times', async (t) => {
  const flaky = await serve(t, (response, _request, count) =>
    count === 1
      ? response.writeHead(200, { 'content-length': 9 }).write('cut', () => response.destroy())
      : response.end('whole'),
  )
  t.equal(Buffer.from(await flaky.client.get('key')).toString(), 'whole')
  const down = await serve(t, (response) => response.writeHead(503).end())
  await t.rejects(down.client.head('key'), { code: 'S3_UNAVAILABLE', details: { status: 503 } })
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
  t.doesNotThrow(() => fc.assert(property, { seed: 1 }))
})
