/** Calls, events, rows and state keys of the `drugs` contract. */

export const drugsCalls = {} as const

export const drugsEvents = {} as const
