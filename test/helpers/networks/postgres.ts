// Debian's PostgreSQL for a test: its own folder, a loopback port, a password and TLS.
import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import pg from 'pg'
import { freePorts } from '../../../cli/devnet/free-ports.ts'

const run = promisify(execFile)
const INSTALLED = '/usr/lib/postgresql'
/** PostgreSQL refuses to run as root. */
const OWNER = process.getuid() === 0 ? { uid: 65_534, gid: 65_534 } : undefined

function program(name) {
  const versions = existsSync(INSTALLED) ? readdirSync(INSTALLED) : []
  const path = versions.map((each) => join(INSTALLED, each, 'bin', name)).findLast(existsSync)
  if (path === undefined) throw new Error('PostgreSQL is missing: apt-get install postgresql')
  return path
}

/** `t` needs only `teardown`. `database` is the value of that key in gateway.yaml. */
export async function startPostgres(t) {
  const folder = mkdtempSync(join(tmpdir(), 'stele-postgres-'))
  const [passwordFile, ca, key] = ['password', 'ca.pem', 'key.pem'].map((at) => join(folder, at))
  const host = '127.0.0.1'
  const [port] = await freePorts(1)
  const password = randomBytes(9).toString('hex')
  const options = { ...OWNER, cwd: folder, env: { PATH: process.env.PATH, LC_ALL: 'C' } }
  let server, exited

  /** SIGINT is a fast shutdown, and SIGQUIT is like a crash. */
  async function stop(signal = 'SIGINT') {
    server?.kill(signal)
    await exited
  }
  process.once('exit', () => server?.kill('SIGQUIT'))
  t.teardown(async () => {
    await stop('SIGQUIT')
    rmSync(folder, { recursive: true, force: true })
  })

  async function start() {
    const tls = ['--ssl=on', `--ssl_cert_file=${ca}`, `--ssl_key_file=${key}`]
    const args = ['-D', 'data', '-h', host, '-p', String(port), '-k', '', '-F', ...tls]
    server = spawn(program('postgres'), args, { ...options, stdio: ['ignore', 'ignore', 'pipe'] })
    exited = once(server, 'exit')
    let log = ''
    await new Promise((resolve, reject) => {
      server.stderr.on('data', (text) => (log += text).includes('ready to accept') && resolve())
      exited.then(() => reject(new Error(`PostgreSQL stopped: ${log}`)), reject)
    })
  }

  async function sql(text, values = [], database = 'gateway') {
    const client = new pg.Client({ host, port, user: 'admin', password, database })
    await client.connect()
    return (await client.query(text, values).finally(() => client.end())).rows
  }

  /** Returns the settings of a new, empty database, whose owner has no other rights. */
  async function createDatabase(name) {
    await sql(`CREATE DATABASE ${name} OWNER stele`, [], 'postgres')
    return { host, port, name, user: 'stele', passwordFile, ca }
  }

  /** Resolves once commits wait for the standby `name`. An empty name ends the waiting. */
  async function requireStandby(name) {
    await sql(`ALTER SYSTEM SET synchronous_standby_names = '${name}'`)
    await sql('SELECT pg_reload_conf()')
    while ((await sql('SHOW synchronous_standby_names'))[0].synchronous_standby_names !== name);
    // The checkpointer applies this setting for all sessions, at the latest after a checkpoint.
    await sql('CHECKPOINT; CHECKPOINT')
  }

  writeFileSync(passwordFile, `${password}\n`, { mode: 0o600 })
  if (OWNER) for (const path of [folder, passwordFile]) chownSync(path, OWNER.uid, OWNER.gid)
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=postgres -addext subjectAltName=IP:${host}`
  await run('openssl', [...request.split(' '), '-keyout', key, '-out', ca], options)
  const init = ['-D', 'data', '-U', 'admin', '-A', 'scram-sha-256', '-N', '--pwfile', passwordFile]
  await run(program('initdb'), init, options)
  await start()
  await sql(`CREATE ROLE stele LOGIN PASSWORD '${password}'`, [], 'postgres')
  const database = await createDatabase('gateway')
  return { database, createDatabase, requireStandby, sql, start, stop }
}
