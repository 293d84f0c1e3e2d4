// A gateway whose heap is capped at 1 GiB refuses dense and parallel bodies, and goes on serving.
import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import t from 'tap'
import { BODY_BYTES_MAX } from '../../../gateway/fhir/write/http/routes.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'

t.setTimeout(0)
const net = await startSampleNetwork(t, { members: 1 })
const CAP = '--max-old-space-size=1024'

const listOf = (item, bytes) => Buffer.from(`{"a":[${item.repeat((bytes - 9) / item.length)}0]}`)

/** Resolves with the status, which may come before the body is sent. */
function upload({ fhir, token }, body) {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/fhir+json' }
  const call = request(fhir, { method: 'POST', headers })
  return new Promise((resolve, reject) => {
    call.on('error', reject).on('response', ({ statusCode }) => resolve(statusCode))
    call.end(body)
  }).finally(() => call.destroy())
}

// The gateway keeps its small heap, so this file is the last of its group.
await t.test('large bodies get 413 or 429', { timeout: 600_000 }, async (t) => {
  const flags = process.env.STELE_NODE_FLAGS ?? ''
  process.env.STELE_NODE_FLAGS = `${flags} ${CAP}`
  await net.restartGateway(1).finally(() => (process.env.STELE_NODE_FLAGS = flags))
  const gateway = net.gateway(1)
  t.match(readFileSync(`/proc/${gateway.child.process.pid}/cmdline`, 'utf8'), new RegExp(CAP))

  const dense = listOf('{},', BODY_BYTES_MAX)
  t.equal(await upload(gateway, dense), 413, 'a full body of empty objects')
  t.equal(await upload(gateway, listOf('1.0,', 20e6)), 413, 'five million decimals')
  const statuses = await Promise.all(Array.from({ length: 50 }, () => upload(gateway, dense)))
  t.strictSame([...new Set(statuses)].sort(), [413, 429], '50 uploads at once')
  const { status } = await net.fhir(1, 'POST', 'Patient/$validate', { resourceType: 'Patient' })
  t.equal(status, 200, 'the same process still answers')
})
