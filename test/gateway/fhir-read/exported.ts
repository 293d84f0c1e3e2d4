// Runs a bulk export to its end, and downloads its files.
import { eventually } from '../../helpers/dev.ts'

export const ASYNC = { prefer: 'respond-async' }

export function exporterOf(fhir) {
  return async function exported(member, path, headers = {}, body = undefined) {
    const started = await fhir(member, body ? 'POST' : 'GET', path, body, { ...ASYNC, ...headers })
    if (started.status !== 202) throw new Error(started.text)
    const url = started.headers.get('content-location')
    const ask = () => fhir(member, 'GET', url, undefined, headers)
    const { json: manifest } = await eventually(ask, ({ status }) => status !== 202)
    const download = async (list = 'output') => {
      const files = manifest[list].map((file) => fhir(member, 'GET', file.url, undefined, headers))
      const lines = (await Promise.all(files)).flatMap(({ text }) => text.split('\n').slice(0, -1))
      return lines.map((line) => JSON.parse(line))
    }
    const marks = async () =>
      (await download()).flatMap(({ valueString }) => valueString ?? []).sort()
    return { url, manifest, download, marks }
  }
}
