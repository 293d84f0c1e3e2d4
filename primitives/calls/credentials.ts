/** Calls, events, rows and state keys of the `credentials` contract. */

export const credentialsCalls = {} as const

export const credentialsEvents = {} as const
