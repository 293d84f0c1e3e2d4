// Java ignores a root's name constraints, which OpenSSL enforces. Interface engines run on Java.
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createAuthority, issueCertificates } from '../../cli/setup/authority.ts'
import { certificateFor } from '../../cli/setup/certificates.ts'
import { seriesIn } from '../../host/tls.ts'

const presented = ({ cert }) => seriesIn(cert).current().chain.join('')

t.test("Java trusts the private authority for the institution's names only", async (t) => {
  const folder = t.testdir()
  const authority = await createAuthority('city', ['city.example', 'localhost'])
  const site = { urls: { node: 'https://city.example', fhir: 'https://localhost' } }
  const issued = await certificateFor({ site, authority }, {})
  const chains = [presented(issued)]
  for (const name of ['lake.example', 'xcity.example', '*.example', '192.0.2.1', '2001:db8::1'])
    chains.push(presented(await issueCertificates(authority, [name])))
  const paths = [issued.ca, ...chains].map((text, n) => {
    writeFileSync(join(folder, `${n}.pem`), text)
    return join(folder, `${n}.pem`)
  })
  const args = ['-XX:TieredStopAtLevel=1', join(import.meta.dirname, 'Trusts.java'), ...paths]
  const [own, ...others] = execFileSync('java', args, { encoding: 'utf8' }).trim().split('\n')
  t.equal(own, 'trusted')
  t.equal(others.length, 5)
  for (const verdict of others) t.match(verdict, /name constraints check failed/)
})
