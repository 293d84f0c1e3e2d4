import { writeFile } from 'node:fs/promises'
import { renderAuthority } from './generate/authority.ts'
import { renderOutcomes } from './generate/call-outcomes.ts'
import { CALL_PAGES } from './generate/calls.ts'
import { renderCommandSummaries, renderErrorTables } from './generate/cli.ts'
import { renderConfiguration } from './generate/configuration.ts'
import { renderErrors } from './generate/errors.ts'
import { renderMetrics } from './generate/metrics.ts'
import { renderRpcTypes } from './generate/rpc-types.ts'
import { renderSdkExports } from './generate/sdk.ts'
import { renderShapeModules } from './generate/shape-modules.ts'

/** The files that are made from the sources, by their path from docs/; tests compare the files with what this would write. docs/reference/rpc.md comes from rpc/generate-docs.ts. */
export const PAGES: Readonly<Record<string, () => string | Promise<string>>> = {
  'reference/configuration.md': renderConfiguration,
  'reference/authority.md': renderAuthority,
  '../rpc/calls/outcomes.json': renderOutcomes,
  '../rpc/shape-modules.ts': renderShapeModules,
  ...CALL_PAGES,
  'reference/interfaces/sdk-exports.md': renderSdkExports,
  'errors.md': renderErrors,
  'reference/metrics.md': renderMetrics,
  '../main/command-summaries.ts': renderCommandSummaries,
  '../cli/support/error-tables.ts': renderErrorTables,
  '../primitives/rpc-types.ts': renderRpcTypes,
}

if (import.meta.main) for (const [name, render] of Object.entries(PAGES)) await writeFile(new URL(name, import.meta.url), await render())
