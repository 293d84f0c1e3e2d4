/** Calls, events, rows and state keys of the `claims` contract. */

export const claimsCalls = {} as const

export const claimsEvents = {} as const
