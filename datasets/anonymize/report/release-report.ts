// Reports on a release that was made elsewhere, from the release and its definition alone.
import { checkRelease } from '../../../contracts/anonymization/kernel/index.ts'
import type {
  DatasetDefinition,
  Release,
  Table,
} from '../../../contracts/anonymization/kernel/index.ts'
import { rulesOf } from '../rules.ts'
import { releaseFigures } from '../summary.ts'
import type { ReleaseFigures } from '../summary.ts'
import { releaseWarnings } from '../warnings.ts'
import type { Html } from './html.ts'
import { renderReport } from './page.ts'

export interface ReportOptions {
  /** Completes the heading "Release of …". */
  readonly title: string
  /** The date to show. */
  readonly at: string
  /** Adds the figures before anonymization. Without it, all figures follow from the release. */
  readonly original?: Table | undefined
  /** Sections to show first. */
  readonly preface?: Html | undefined
}

/** Checks a well-formed release against its definition, and gives its figures and HTML report. */
export function releaseReport(
  release: Release,
  definition: DatasetDefinition,
  { title, at, original, preface }: ReportOptions,
): { readonly summary: ReleaseFigures; readonly html: string } {
  const check = checkRelease(release, definition)
  const summary = releaseFigures({
    release,
    plan: { definition, origins: new Map() },
    rules: rulesOf(definition.policy, release, check, definition.attributes),
    warnings: check.ok ? releaseWarnings(release, definition, original) : [],
    original,
  })
  return { summary, html: renderReport(summary, { at, title, preface }) }
}
