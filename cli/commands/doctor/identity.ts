/** Passes on what the custodian's identity check has found. */
import { configOptions } from '../../support/own-files.ts'
import { findingsOf, type Finding } from './finding.ts'

const PENDING = /^stele_custodian_identity_reviews_pending(?:\{.*\})? ([1-9]\d*)$/m
const FAILING = /^stele_custodian_identity_check_failing(?:\{.*\})? 1$/m

/** `metrics` is the text that the custodian serves, and `config` is the path of its file. */
export function checkIdentity(metrics: string, config: string): Finding[] {
  const found = findingsOf('identity')
  const findings: Finding[] = []
  const own = configOptions(config).join(' ')
  const pending = PENDING.exec(metrics)?.[1]
  if (pending !== undefined) {
    const next = `List them with: stele identity review list ${own}`
    findings.push(found.warn(`doubtful identities that wait for a review: ${pending}`, next))
  }
  if (FAILING.test(metrics)) {
    const next = `It will try again. To see the cause, run: stele identity check ${own}`
    findings.push(found.warn("the custodian's last identity check failed", next))
  }
  return findings
}
