/** The reference for searches: an SQLite table in memory behind an HTTP server, with no protection. */
import { DatabaseSync } from 'node:sqlite'
import Fastify from 'fastify'
import type { Cleanup } from '../cleanup.ts'

export interface Term {
  readonly field: 'code' | 'type'
  readonly value: string
}

export interface PlainIndex {
  add(subject: string, bundle: string): void
  /** The resource ids of the hits. */
  search(term: Term): Promise<string[]>
}

interface Resource {
  readonly resourceType: string
  readonly id: string
  readonly code?: { readonly coding: readonly { system: string; code: string }[] }
  readonly effectiveDateTime?: string
}

export async function startPlainIndex(cleanup: Cleanup): Promise<PlainIndex> {
  const database = new DatabaseSync(':memory:')
  cleanup.add(() => database.close())
  database.exec(`
    CREATE TABLE records (subject TEXT, id TEXT, type TEXT, code TEXT, date TEXT);
    CREATE INDEX by_code ON records (code);
    CREATE INDEX by_type ON records (type)`)
  const insert = database.prepare('INSERT INTO records VALUES (?, ?, ?, ?, ?)')
  const server = Fastify()
  for (const field of ['code', 'type']) {
    const select = database.prepare(`SELECT * FROM records WHERE ${field} = ?`)
    server.get<{ Querystring: { value: string } }>(`/${field}`, ({ query }) =>
      select.all(query.value),
    )
  }
  const url = await server.listen({ host: '127.0.0.1', port: 0 })
  cleanup.add(() => server.close())

  return {
    add(subject, bundle) {
      for (const { resource } of (JSON.parse(bundle) as { entry: { resource: Resource }[] })
        .entry) {
        const coding = resource.code?.coding[0]
        const code = coding === undefined ? null : `${coding.system}|${coding.code}`
        insert.run(
          subject,
          resource.id,
          resource.resourceType,
          code,
          resource.effectiveDateTime ?? null,
        )
      }
    },
    async search({ field, value }) {
      const response = await fetch(`${url}/${field}?value=${encodeURIComponent(value)}`)
      if (!response.ok) throw new Error(`the plaintext index answered ${response.status}`)
      return ((await response.json()) as { id: string }[]).map(({ id }) => id)
    },
  }
}
