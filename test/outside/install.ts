// Installs the tools of the interop tier ahead of its tests, and prints where they are.
import { hasRelease, installRelease, RUNNING_RELEASES } from '../compat/released.ts'
import { installBaseImage } from './base-image.ts'
import { deployTool } from './deploy-tools.ts'
import { installHapi, installIpsProfiles } from './hapi.ts'
import { installLinkClient } from './health-link-steps.ts'
import { installPrometheus } from './prometheus.ts'
import {
  pythonForExample,
  pythonWithAiosmtpd,
  pythonWithClients,
  pythonWithFhirclient,
  pythonWithStatsmodels,
} from './python.ts'
import { installSmartClient } from './smart-client.ts'

const folders = await Promise.all([
  installHapi(),
  installIpsProfiles(),
  installLinkClient(),
  installSmartClient(),
  pythonForExample(),
  pythonWithAiosmtpd(),
  pythonWithClients(),
  pythonWithFhirclient(),
  pythonWithStatsmodels(),
  installPrometheus(),
  deployTool('helm'),
  installBaseImage(),
  ...(hasRelease() ? RUNNING_RELEASES.map((release) => installRelease(release)) : []),
])
console.log(folders.join('\n'))
