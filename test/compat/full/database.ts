/** Keeps a gateway's database in a fixture, as plain SQL that loads into any PostgreSQL. */
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { startPostgres } from '../../helpers/networks/postgres.ts'
import type { Fixture } from './open.ts'

/** In the member's folder. */
const DUMP = 'gateway.sql'
/** Comments, commands of psql, and settings that only some versions know. */
const NOT_PORTABLE = /^(?:--|\\|SET |$)/

/** Starts a server with an empty database, and names it in the member's `gateway.yaml`. */
export async function attachDatabase(f: Fixture, member: string) {
  const server = await startPostgres(f)
  f.stele.configure(`${member}/gateway.yaml`, { database: server.database })
  return server
}

/** The gateway must be stopped. Its configuration then names no server that exists. */
export function dumpDatabase(f: Fixture, member: string, database): void {
  const { host, port, name, user, passwordFile } = database
  const env = { PATH: process.env.PATH, PGPASSWORD: readFileSync(passwordFile, 'utf8').trim() }
  const source = `host=${host} port=${port} dbname=${name} user=${user}`
  const flags = ['--inserts', '--no-owner', '--no-privileges']
  const dump = execFileSync('pg_dump', [...flags, source], { env, encoding: 'utf8' })
  const lines = dump.split('\n').filter((line) => !NOT_PORTABLE.test(line))
  f.write(`${member}/${DUMP}`, `${lines.join('\n')}\n`)
  f.stele.configure(`${member}/gateway.yaml`, { database: { host: 'db.invalid', name, user } })
}

/** Loads each dump of the fixture into a new server, which runs until the fixture closes. */
export async function loadDatabases(f: Fixture): Promise<void> {
  for (const dump of globSync(`*/${DUMP}`, { cwd: f.folder })) {
    const { sql, database } = await attachDatabase(f, dirname(dump))
    await sql(`SET ROLE ${database.user}; ${f.read(dump)}`)
  }
}
