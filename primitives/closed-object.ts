/** The option of a JSON schema's object that refuses unknown fields. */
export const CLOSED = { additionalProperties: false } as const
