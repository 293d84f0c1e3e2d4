// The settings of an S3 bucket, and the credentials that open it.
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { CLOSED } from '../../primitives/closed-object.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { readTextFile } from '../text.ts'

export const s3Schema = Type.Object(
  {
    endpoint: Type.String({
      pattern: '^https?://[^/@?#\\s]+/?$',
      description: 'URL of the object store, such as `https://s3.example.org`.',
    }),
    bucket: Type.String({
      pattern: '^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$',
      description: 'Name of an existing bucket.',
    }),
    prefix: Type.Optional(
      Type.String({
        pattern: '^[\\w-][\\w.-]*(/[\\w-][\\w.-]*)*/?$',
        maxLength: 256,
        description: 'Folder in the bucket, such as `stele/node1`.',
      }),
    ),
    region: Type.Optional(
      Type.String({
        pattern: '^[\\w-]+$',
        description: 'Region in the signature. Without it: `us-east-1`.',
      }),
    ),
    credentialsFile: Type.Optional(
      Type.String({
        minLength: 1,
        description:
          'File with the lines `aws_access_key_id = …` and `aws_secret_access_key = …`. Without it: `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`.',
      }),
    ),
    virtualHosted: Type.Optional(
      Type.Boolean({ description: 'Put the bucket in the host name instead of the path.' }),
    ),
    allowInsecure: Type.Optional(
      Type.Boolean({ description: 'Allow plain HTTP to an endpoint beyond loopback.' }),
    ),
  },
  CLOSED,
)
export type S3Config = Static<typeof s3Schema>

export interface S3Credentials {
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken?: string
}

/** The URL of the bucket, with a final slash. Throws `S3_SETTINGS_INVALID`. */
export function bucketUrl({ endpoint, bucket, virtualHosted, allowInsecure }: S3Config): string {
  const url = URL.parse(endpoint)
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/`)
    throw invalid('the S3 endpoint must be http:// or https://, a host and at most a port')
  const isLoopback = /^(localhost|127(\.\d+){3}|\[::1\])$/.test(url.hostname)
  if (url.protocol === 'http:' && !isLoopback && allowInsecure !== true)
    throw invalid(
      'an S3 endpoint beyond loopback needs https://, or allowInsecure (--s3-allow-insecure with --s3-endpoint)',
    )
  if (virtualHosted !== true) return `${url.origin}/${bucket}/`
  if (/^[\d.]+$|^\[/.test(url.hostname)) throw invalid('virtualHosted needs a host name')
  return `${url.protocol}//${bucket}.${url.host}/`
}

export const invalid = (message: string): SteleError =>
  new SteleError({ code: 'S3_SETTINGS_INVALID', message })

/** From the file if one is named, otherwise from the environment. There is no other source. */
export function readCredentials(file: string | undefined, env = process.env): S3Credentials {
  const refuse = (message: string, cause?: unknown): SteleError =>
    new SteleError({
      code: 'S3_CREDENTIALS',
      message,
      details: { ...(file && { path: file }), ...(cause ? { reason: errorCode(cause) } : {}) },
    })
  let values = env
  if (file !== undefined) {
    let text: string
    try {
      text = readTextFile(file)
    } catch (cause) {
      throw refuse('the S3 credentials file cannot be read', cause)
    }
    values = {}
    for (const [, key, , value] of text.matchAll(
      /^[ \t]*(aws_\w+)[ \t]*=[ \t]*(["']?)(.*?)\2\s*$/gim,
    )) {
      if (key!.toUpperCase() in values)
        throw refuse('the S3 credentials file has several profiles; keep one')
      values[key!.toUpperCase()] = value
    }
  }
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = values
  const { AWS_SESSION_TOKEN: sessionToken } = values
  if (!accessKeyId || !secretAccessKey)
    throw refuse(
      file === undefined
        ? 'name an S3 credentials file, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'
        : 'the S3 credentials file needs aws_access_key_id and aws_secret_access_key',
    )
  // The error that an invalid header causes would quote the value.
  if (/[^!-~]/.test(accessKeyId + (sessionToken ?? '')))
    throw refuse('the S3 access key id or session token has a space or a non-ASCII character')
  return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) }
}
