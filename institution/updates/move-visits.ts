/** Asks the custodian to carry out the moves of an A45. */
import type { Conversion } from '../../interop/conversion.ts'
import { inCustodian, type UpdateCaller } from './in-custodian.ts'

/**
 * Moves each visit that the message names. Call it after the message is stored in the chart of
 * `caller.subject`, and after a resend too, which finishes a move that was cut short. Returns what
 * staff must check.
 */
export async function moveVisits(caller: UpdateCaller, conversion: Conversion): Promise<string[]> {
  const warnings = new Set<string>()
  for (const { account, visit, newNumber } of conversion.moves ?? []) {
    if (!account || !visit) {
      warnings.add('filed without moving the visit, because its former patient is not confirmed')
      continue
    }
    const atMs = Math.max(0, Date.parse(conversion.patient?.time ?? '') || 0)
    const move = { to: caller.subject, visit, newNumber, atMs, message: conversion.digest ?? '' }
    const moveWarnings = await inCustodian({ ...caller, subject: account }, 'moveVisit', move)
    for (const warning of moveWarnings) warnings.add(warning)
  }
  return [...warnings]
}
