/** The commands with which staff renew credentials, and an administrator ends them. */
import { renewCredentials } from '../../../client/credentials/index.ts'
import { ATTRIBUTES } from '../../../primitives/calls/attributes.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { saveCredentials } from '../../support/anonymous.ts'
import { withPortal, type PortalOptions } from '../../support/open-portal.ts'
import { print, printJson } from '../../support/output.ts'

export const dayText = (day: number): string => new Date(day * DAY_MS).toISOString().slice(0, 10)

export const renew = (options: PortalOptions): Promise<void> =>
  withPortal(options, async ({ client, at }) => {
    const renewed = await renewCredentials(client, at)
    await saveCredentials(options, renewed)
    const names = [...ATTRIBUTES, ...renewed.declared.map(({ name }) => name)]
    const discloses = ['institution', ...renewed.slots.map((slot) => names[slot])]
    const validThrough = dayText(renewed.issued.at(-1)!.day)
    if (options.json === true) return printJson({ validThrough, discloses })
    print(`valid through ${validThrough} (UTC); a proof discloses: ${discloses.join(', ')}`)
  })

export const replaceKeys = (options: PortalOptions): Promise<void> =>
  withPortal(options, async ({ call }) => {
    await call('credential_replaceKeys', {})
    if (options.json === true) return printJson({ replaced: true })
    print('the keys are replaced; everyone who still qualifies gets a new credential on next use')
  })
