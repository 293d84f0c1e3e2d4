// Lets `stele identity enrol` enrol staff at a member whose custodian does not run.
import { join } from 'node:path'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { openDoor } from '../custodian-door.ts'

/** Opens a custodian's door and store, without a ledger, for the member in `memberFolder`. */
export async function openEnrolmentDoor(t, memberFolder) {
  const { folder } = await openDoor(t)
  await setYamlValue(join(memberFolder, 'custodian.yaml'), ['socket'], join(folder, 's'))
}
