// A certificate authority for tests, made with openssl.
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

const NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
const SETTINGS = (name: string) => `
[ca]
default_ca = own
[own]
database = ${name}.index
new_certs_dir = .
certificate = ${name}.pem
private_key = ${name}.key
default_md = sha256
rand_serial = yes
unique_subject = no
copy_extensions = copy
policy = any
[any]
commonName = supplied
`

/**
 * Writes `NAME.pem` and `NAME.key` into `folder`. `ca` is the path of the certificate. With
 * `parent`, the name of another authority in that folder, it is an intermediate.
 */
export function createAuthority(folder: string, name = 'ca', parent?: string) {
  const openssl = (line: string) =>
    execFileSync('openssl', line.split(' '), { cwd: folder, stdio: 'pipe' })
  writeFileSync(join(folder, `${name}.cnf`), SETTINGS(name))
  writeFileSync(join(folder, `${name}.index`), '')
  const issuer = parent === undefined ? '' : ` -CA ${parent}.pem -CAkey ${parent}.key`
  openssl(
    `req -x509${issuer} ${NEW_KEY} -days 30 -subj /CN=${name} -keyout ${name}.key -out ${name}.pem`,
  )

  /**
   * A certificate for servers and clients, valid for loopback and `hosts`, from and until so many
   * days from now. Issuing the same `subject` again replaces its files, as a renewal does.
   */
  function issue(subject: string, { hosts = [] as string[], from = -1, until = 30 } = {}) {
    const day = (days: number) =>
      new Date(Date.now() + days * 86_400_000).toISOString().replaceAll(/^20|[-:T]|\.\d+/g, '')
    const names = ['IP:127.0.0.1', ...['localhost', ...hosts].map((host) => `DNS:${host}`)]
    const request = `-subj /CN=${subject} -addext subjectAltName=${names.join(',')}`
    openssl(`req ${NEW_KEY} ${request} -keyout ${subject}.key -out ${subject}.csr`)
    const files = `-config ${name}.cnf -in ${subject}.csr -out ${subject}.pem`
    openssl(`ca -batch -notext ${files} -startdate ${day(from)} -enddate ${day(until)}`)
    return { certificate: join(folder, `${subject}.pem`), key: join(folder, `${subject}.key`) }
  }
  return { ca: join(folder, `${name}.pem`), issue }
}
