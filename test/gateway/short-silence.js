// Preloaded into the gateways of studies.long.test.ts. After a site is killed, the others wait a minute
// for its next message before they begin again. A wait that proves too short only costs another attempt.
import { editOnLoad } from '../helpers/preloads/edit-on-load.js'

editOnLoad(/\/(?:site-table|methods)\d*\.[jt]s$/, /(?<=const JOINT_WAIT_MS = )\w+/, '15_000')
