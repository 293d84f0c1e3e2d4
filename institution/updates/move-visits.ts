/** Asks the custodian to carry out the moves of an A45. */
import type { Conversion } from '../../interop/conversion.ts'
import { inCustodian, type Asker } from './in-custodian.ts'

/**
 * Call it after the message is stored in the chart of `asker.subject`, and after a resend too,
 * which finishes a move that was cut short. Returns what staff must check.
 */
export async function moveVisits(asker: Asker, conversion: Conversion): Promise<string[]> {
  const warnings = new Set<string>()
  for (const { account, visit, newNumber } of conversion.moves ?? []) {
    if (!account || !visit) {
      warnings.add('filed without moving the visit, because its former patient is not confirmed')
      continue
    }
    const atMs = Math.max(0, Date.parse(conversion.patient?.time ?? '') || 0)
    const move = { to: asker.subject, visit, newNumber, atMs, message: conversion.digest ?? '' }
    const left = await inCustodian({ ...asker, subject: account }, 'moveVisit', move)
    for (const warning of left) warnings.add(warning)
  }
  return [...warnings]
}
