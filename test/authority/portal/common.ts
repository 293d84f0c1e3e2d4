// What the cases of the portal's API share. table-network.long.test.ts describes a case.
import { createHash, randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { postToPortal, signedMethod } from '../../../client/gateway/call.ts'
import * as api from '../../../main/sdk/portal.ts'
import { toHex } from '../../../primitives/bytes.ts'

export const example = (path) => readFileSync(new URL(`../../../examples/${path}`, import.meta.url))
export const random = (length = 32) => toHex(randomBytes(length))
export const MRN = 'MRN-1001'

/** The methods of one member's gateway. */
export function gatewayOf(scene, member) {
  const at = scene.at(member)
  const call = (name, params = {}, options = {}) => ({
    name,
    at: [member],
    ...options,
    send: ({ client, id }) =>
      id ? api.callPortalSigned(client, at, name, params) : api.callPortal(at, name, params),
  })
  /** `changes` spoil the secret. */
  call.bearer = (name, params, changes, ...orElse) => ({
    name,
    orElse,
    send: ({ words }) =>
      api.callPortal(at, name, words.includes('bearer') ? params : { ...params, ...changes }),
  })
  call.upload = (name, fields, body, options) => {
    const params = {
      ...fields,
      size: body.length,
      sha256: createHash('sha256').update(body).digest('hex'),
    }
    const send = ({ client, id }) => {
      const headers = {
        ...(id && client.signedHeaders(signedMethod(member, name), params)),
        'stele-params': encodeURIComponent(JSON.stringify(params)),
        'content-type': 'application/octet-stream',
      }
      return postToPortal(at, name, { headers, body })
    }
    return { name, at: [member], ...options, send }
  }
  return call
}

/** The parameters with which an SDK function calls `method`. That call is not sent. */
export async function paramsOf(method, act) {
  const { fetch } = globalThis
  const found = Promise.withResolvers()
  globalThis.fetch = (url, request) => {
    if (!String(url).endsWith(`/api/${method}`)) return fetch(url, request)
    found.resolve(JSON.parse(request.body))
    return new Promise(() => {})
  }
  return Promise.race([found.promise, act()]).finally(() => (globalThis.fetch = fetch))
}
