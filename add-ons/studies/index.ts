/** What this add-on brings to the command line and to the services that it starts. */
import type { AddOn } from '../../cli/support/add-on.ts'

export const studies: AddOn = {
  command: { name: 'study', load: () => import('./cli/study.ts') },
  errors: async () => [(await import('./datasets/errors.ts')).STUDY_ERRORS],
  gateway: async () => ({ portal: (await import('./gateway/routes.ts')).serveStudies }),
  custodian: async () => (await import('./custodian/service.ts')).createService,
  async addVolunteers(directory, count, run) {
    const { addVolunteers } = await import('./cli/volunteers.ts')
    await addVolunteers(directory, count, run)
  },
}
