// A record system that writes and reads patients at an institution from `stele setup`.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readSite } from '../../cli/setup/site.ts'
import { eventually } from '../helpers/dev.ts'
import { newClientKeys, signInSystem } from '../helpers/clients/fhir-clients.ts'

/** `stele` runs a line of arguments, and sees the folder `dir` and the offline folder as `seen` says. */
export async function connectSystem(dir, stele, seen) {
  const { urls } = readSite(dir)
  const pair = await newClientKeys()
  writeFileSync(join(dir, 'ehr.json'), JSON.stringify(pair.keys))
  const client = `ehr --name Records --scopes system/*.crus --role physician --read-back`
  const files = `--keys ${seen.dir}/ehr.json --governance ${seen.offline}/governance.json`
  const added = await stele(`client add ${client} --dir ${seen.dir} ${files}`)
  if (added.code !== 0) throw new Error(added.stderr)
  const headers = {
    ...(await signInSystem(urls, 'ehr', pair, 'system/*.crus')),
    'content-type': 'application/fhir+json',
  }

  /** Each request is safe to repeat, as a sender does during a takeover. */
  async function send(path, request) {
    async function once() {
      const response = await fetch(`${urls.fhir}/fhir/Patient${path}`, { headers, ...request })
      return { status: response.status, body: await response.json() }
    }
    return eventually(once, ({ status }) => status !== 503)
  }
  return {
    read: (id) => send(`/${id}`),
    search: (query) => send(`?${query}`),
    write(id, family) {
      const identifier = [{ system: 'https://city.example/mrn', value: id }]
      const patient = { resourceType: 'Patient', id, identifier, name: [{ family }] }
      return send(`/${id}`, { method: 'PUT', body: JSON.stringify(patient) })
    },
  }
}
