/** Connections to PostgreSQL, its tables, and its errors. */
import type { Client, ClientBase, ClientConfig, Pool, PoolClient, QueryResultRow } from 'pg'
import { readTextFile } from '../../host/text.ts'
import { readCertificates } from '../../host/tls.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { GatewayConfig } from '../config/config.ts'

/** The `database` section of the configuration, with its paths made absolute. */
export type DatabaseSettings = NonNullable<GatewayConfig['database']>

export const settingsOf = ({ database, file }: GatewayConfig): DatabaseSettings => ({
  ...database!,
  ...(database!.passwordFile && { passwordFile: file(database!.passwordFile) }),
  ...(database!.ca && { ca: file(database!.ca) }),
})

/**
 * Creates the tables. `term` is a key, so that a change of term waits for the writes that have
 * locked it.
 */
const TABLES = `DO $$ BEGIN
  PERFORM pg_advisory_xact_lock(hashtext('stele tables'));
  IF to_regclass('"stele_rows"') IS NULL THEN
    CREATE TABLE stele_rows (path text COLLATE "C" PRIMARY KEY, bytes bytea NOT NULL);
    ALTER TABLE stele_rows ALTER bytes SET STORAGE EXTERNAL;
    CREATE TABLE stele_lease (term uuid PRIMARY KEY, beat bigint NOT NULL DEFAULT 0,
      session integer, host text, port integer, healthy boolean, millis integer);
    INSERT INTO stele_lease (term) VALUES (gen_random_uuid());
  END IF;
END $$`

export function clientConfig(settings: DatabaseSettings): ClientConfig {
  const { host, port = 5432, name: database, user, passwordFile, ca } = settings
  // TLS is required, except for a Unix socket or a loopback address without a `ca`.
  const isLocal = /^(?:\/.*|localhost|::1|127(?:\.\d+){3})$/.test(host)
  const tls = { host, rejectUnauthorized: true, ...(ca && { ca: readCertificates(ca) }) }
  return {
    host,
    port,
    database,
    user,
    password: () => (passwordFile ? readTextFile(passwordFile).replace(/\r?\n$/, '') : ''),
    ssl: isLocal && ca === undefined ? false : tls,
    application_name: 'stele gateway',
    // `refuseLocalCommits` needs warnings, which a server's or a role's settings can turn off.
    options: `${process.env['PGOPTIONS'] ?? ''} -c client_min_messages=warning`,
    connectionTimeoutMillis: 30_000,
    query_timeout: 120_000,
  }
}

/** Network errors, and the SQLSTATEs of a server that is starting, stopping or overloaded. */
const TRANSIENT =
  /^(?:E(?:CONN|HOST|NET|TIMEDOUT|PIPE|AI_AGAIN|NOTFOUND)|08|53|57)|terminated|timeout/

/**
 * Wraps a driver's error. Its text can quote no patient's data, as the database sees only
 * ciphertext.
 */
export function databaseError(cause: unknown): SteleError {
  if (cause instanceof SteleError) return cause
  const { message, syscall } = cause as NodeJS.ErrnoException
  return new SteleError({
    code: 'GATEWAY_DATABASE_UNAVAILABLE',
    message: `the database cannot be used: ${message || errorCode(cause)}`,
    details: { reason: errorCode(cause) },
    retryable: syscall === 'connect' || TRANSIENT.test(errorCode(cause) ?? message),
  })
}

export async function query<Row extends QueryResultRow>(
  database: Pool | PoolClient,
  text: string,
  values?: unknown[],
): Promise<Row[]> {
  try {
    return (await database.query<Row>(text, values)).rows
  } catch (error) {
    throw databaseError(error)
  }
}

/**
 * If an administrator cancels a commit that waits for its standby, PostgreSQL reports success with
 * a warning. This makes the statement fail, because a promoted standby would lack the write.
 */
export function refuseLocalCommits(client: ClientBase): void {
  client.on('notice', ({ routine }) => {
    if (routine !== 'SyncRepWaitForLSN') return
    const { connection } = client as Client
    connection.emit('error', new Error('the wait for a synchronous standby was terminated'))
  })
}

/** Fails the running queries once `signal` aborts, and those that were queued behind them. */
export function interruptOn(signal: AbortSignal, pool: Pool): void {
  const busy = new Set<ClientBase>()
  const cut = (client: ClientBase) => (client as Client).connection.stream.destroy()
  pool.on('acquire', (client) => {
    if (signal.aborted) cut(client)
    else busy.add(client)
  })
  pool.on('release', (_error, client) => busy.delete(client))
  signal.addEventListener('abort', () => busy.forEach(cut))
}

/** Opens a pool of connections, and creates the tables on first use. */
export async function openPool(settings: DatabaseSettings): Promise<Pool> {
  const { default: pg } = await import('pg')
  const pool = new pg.Pool({ ...clientConfig(settings), allowExitOnIdle: true })
  // The pool replaces a broken connection, and a query on one gets the error itself.
  pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}))
  pool.on('connect', refuseLocalCommits)
  await query(pool, TABLES)
  return pool
}
