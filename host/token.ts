/** The bearer token that guards cluster status and metrics. */
import { createHash, timingSafeEqual } from 'node:crypto'
import { errorCode, SteleError } from '../primitives/error.ts'
import { readTextFile } from './text.ts'

/** Takes a request's `Authorization` header. */
export type TokenCheck = (authorization: string | undefined) => boolean

/** Throws `TOKEN_INVALID`. */
export function readToken(path: string): string {
  const invalid = (message: string, reason?: string): SteleError =>
    new SteleError({ code: 'TOKEN_INVALID', message, details: { path, reason } })
  let token: string
  try {
    token = readTextFile(path).trim()
  } catch (cause) {
    throw invalid('the token file cannot be read', errorCode(cause))
  }
  if (!/^[\w.~+/=-]{32,512}$/.test(token)) throw invalid('the file holds no usable token')
  return token
}

/** Reads the file once. Without a file, every request passes. */
export function tokenCheck(path: string | undefined): TokenCheck {
  if (path === undefined) return () => true
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  const expected = digest(readToken(path))
  return (authorization) => {
    const token = /^Bearer +(\S+)$/i.exec(authorization ?? '')?.[1]
    return token !== undefined && timingSafeEqual(digest(token), expected)
  }
}
