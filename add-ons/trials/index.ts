/** What this add-on brings to the command line and to the services that it starts. */
import type { AddOn } from '../../cli/support/add-on.ts'

export const trials: AddOn = {
  command: { name: 'trial', load: () => import('./cli/trial.ts') },
  errors: async () => [
    (await import('./gateway/errors.ts')).TRIAL_ERRORS,
    (await import('./interop/errors.ts')).TRIAL_FILE_ERRORS,
  ],
  gateway: async () => ({ portal: (await import('./gateway/routes.ts')).serveTrials }),
}
