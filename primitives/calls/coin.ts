/** Calls, events, rows and state keys of the `coin` contract. */

export const coinCalls = {} as const

export const coinEvents = {} as const
