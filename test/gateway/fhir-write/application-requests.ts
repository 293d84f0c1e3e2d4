// Builds the parts of the requests that applications send, and reads the tags of an answer.

export const PATCH = { 'content-type': 'application/json-patch+json' }
export const RESTRICTED = {
  security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
}
export const AMEND = [{ op: 'add', path: '/language', value: 'en' }]
export const system = 'urn:example:results'

export const nameOf = ({ resourceType, id }) => `${resourceType}/${id}`
export const to = (resource) => ({ reference: nameOf(resource) })
export const subjectOf = ({ ids }, at = 0) => ({ reference: `Patient/${ids[at]}` })
export const numbered = (value) => ({ identifier: [{ system, value }] })
export const byNumber = (value) => `identifier=${system}|${value}`
export const posting = (resource, fullUrl) => ({
  fullUrl,
  resource,
  request: { method: 'POST', url: resource.resourceType },
})
export const bundle = (type, ...entry) => ({ resourceType: 'Bundle', type, entry })
export const tagsOf = ({ meta }) => meta.tag.map(({ code }) => code)
