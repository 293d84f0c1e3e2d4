// A warehouse on each of three published clients.
//
// Each is an iterator of reports, and a report is a list of rows. The first has a row `patients` for
// each page of the list, and a row `opened` with the birth date of the patient named `family`. Each
// later one is a poll, with a row `history` or `search` for each page of Observations.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { MedplumClient } from '@medplum/core'
import { installHapi, JVM_FLAGS } from './hapi.ts'
import { pythonWithFhirclient } from './python.ts'

/** A page may also hold a warning. */
export const isRecord = (resource) => resource && resource.resourceType !== 'OperationOutcome'
export const versionOf = ({ id, meta, valueString }) => `${id} ${meta.versionId} ${valueString}`

/** A program polls once for each line of input, and ends each report with the line `done`. */
async function* reportsOf(t, program, args, { fhir, token, family, patientsPerPage, start }) {
  const env = { ...process.env, NO_PROXY: '127.0.0.1' }
  const child = spawn(program, [...args, fhir, token, family, patientsPerPage, start], { env })
  const log = text(child.stderr)
  await once(child, 'spawn')
  const ended = once(child, 'close')
  t.teardown(() => child.kill() && ended)
  const rows = []
  for await (const line of createInterface(child.stdout)) {
    if (line === 'done') {
      yield rows.splice(0)
      child.stdin.write('poll\n')
    } else rows.push(line.split('\t'))
  }
  throw new Error(`${program} ended:\n${(await log).slice(-4000)}`)
}

async function* fhirclient(t, settings) {
  const python = join(await pythonWithFhirclient(), 'python')
  yield* reportsOf(t, python, [join(import.meta.dirname, 'poller.py')], settings)
}

async function* hapi(t, settings) {
  const folder = await installHapi()
  // HAPI writes times in the local zone, so that this one puts a plus sign into the query.
  const flags = [...JVM_FLAGS, '-Duser.timezone=Asia/Kolkata']
  yield* reportsOf(
    t,
    'java',
    [...flags, '-cp', `${folder}:${join(folder, '*')}`, 'Poller'],
    settings,
  )
}

/** The other two go on from the Bundle's time. This one goes on from the newest version it has seen. */
async function* medplum(_t, { fhir, token, family, patientsPerPage, start }) {
  const baseUrl = new URL('/', fhir).href
  const client = new MedplumClient({ baseUrl, fhirUrlPath: 'fhir', accessToken: token })
  const rows = []
  for await (const page of client.searchResourcePages('Patient', { _count: patientsPerPage })) {
    rows.push(['patients', ...page.filter(isRecord).map(({ id }) => id)])
    for (const { id } of page.filter(({ name }) => name?.[0].family === family))
      rows.push(['opened', (await client.readResource('Patient', id)).birthDate])
  }

  const ways = {
    async *history(since) {
      let url = `${client.fhirUrl('Observation', '_history')}?_since=${since}&_count=4`
      while (url) {
        const { entry = [], link } = await client.get(url)
        yield entry.map(({ resource }) => resource)
        url = link.find(({ relation }) => relation === 'next')?.url
      }
    },
    search: (since) =>
      client.searchResourcePages('Observation', { _lastUpdated: `ge${since}`, _count: 4 }),
  }
  const newest = { history: start, search: start }
  for (;;) {
    yield rows.splice(0)
    for (const [way, pagesSince] of Object.entries(ways)) {
      for await (const page of pagesSince(newest[way])) {
        rows.push([way, ...page.filter(isRecord).map(versionOf)])
        for (const { meta } of page.filter(isRecord))
          if (Date.parse(meta.lastUpdated) > Date.parse(newest[way])) newest[way] = meta.lastUpdated
      }
    }
  }
}

export const POLLERS = { "Python's fhirclient": fhirclient, HAPI: hapi, Medplum: medplum }
