import { appendFileSync, readFileSync } from 'node:fs'
import t from 'tap'
import {
  findCertificateEnd,
  noteCertificates,
  watchCertificates,
} from '../../host/certificate-expiry.ts'
import { readKeyPair } from '../../host/tls.ts'
import { PrometheusRegister } from '../../rpc/metrics-register.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'
import { keepingLogger } from '../helpers/log-lines.ts'

t.test('a certificate is due until the process has loaded its successor', async (t) => {
  const { issue } = createAuthority(t.testdir())
  const register = new PrometheusRegister({ processMetrics: false })
  const { logger, lines } = keepingLogger()
  const { certificate, key } = issue('server', { from: -340, until: 25 })
  const isDue = async () => (await register.text()).includes(`renewal_due{file="${certificate}"} 1`)
  readKeyPair(certificate, key)
  watchCertificates(logger, register)
  t.ok(await isDue())
  t.match(lines.at(-1), { level: 'warn', fields: { event: 'tls-expiry', file: certificate } })

  issue('server', { from: -62, until: 28 })
  t.ok(await isDue(), 'a new file alone changes nothing')
  readKeyPair(certificate, key)
  t.notOk(await isDue(), 'a 90-day certificate has time for its automatic renewal')

  appendFileSync(certificate, readFileSync(issue('middle', { from: -900, until: 3 }).certificate))
  readKeyPair(certificate, key)
  t.ok(await isDue(), 'the rest of the chain counts')
})

t.test('of several loaded certificates, the first to end is shown', async (t) => {
  const { issue } = createAuthority(t.testdir())
  const paths = ['never loaded']
  t.equal(findCertificateEnd(paths), null)
  for (const [state, until] of Object.entries({ good: 100, due: 10, expired: -1 })) {
    const { certificate } = issue(state, { from: -200, until })
    noteCertificates(certificate, [readFileSync(certificate, 'utf8')])
    paths.push(certificate)
    t.equal(findCertificateEnd(paths).state, state)
  }
})
