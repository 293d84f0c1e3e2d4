// The requests of the two US Core tests. The first member stores the records.
export const nameOf = ({ resourceType, id }) => `${resourceType}/${id}`
export const ids = (resources) => resources.map(({ id }) => id).sort()

export function requestsTo(net) {
  const get = (path, member = 1, headers = {}) => net.fhir(member, 'GET', path, undefined, headers)

  /** The entries of one mode, on all pages. */
  async function found(request, mode = 'match') {
    const { status, json, text } = await request
    if (status !== 200) throw new Error(`${status} ${text}`)
    const own = (json.entry ?? []).filter(({ search }) => search.mode === mode)
    const next = json.link.find(({ relation }) => relation === 'next')
    return own.map(({ resource }) => resource).concat(next ? await found(get(next.url), mode) : [])
  }

  async function store(resources) {
    const entry = resources.map((resource) => ({
      resource,
      request: { method: 'PUT', url: nameOf(resource) },
    }))
    const { status, text } = await net.fhir(1, 'POST', '', {
      resourceType: 'Bundle',
      type: 'transaction',
      entry,
    })
    if (status !== 200) throw new Error(`${status} ${text}`)
  }

  return { get, found, store }
}
