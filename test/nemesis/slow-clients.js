// Preloaded into a short run of the nemesis. Its clients think for longer, so they send fewer
// operations, and still as many clients wait for an answer during a fault.
import { editOnLoad } from '../helpers/preloads/edit-on-load.js'

editOnLoad(/\/nemesis\/clients\.ts$/, /(?<=const THINK_MS_MAX = )\d+/, '1000')
