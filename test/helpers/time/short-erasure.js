// Preloaded into the nodes of a test that waits for an erasure, and undoes none. An announced
// erasure is then due after two seconds instead of twenty.
import { editOnLoad } from '../preloads/edit-on-load.js'

const MODULE = /\/(?:announce-erasure|protocols)\d*\.[jt]s$/
editOnLoad(MODULE, /(?<=developmentDelayMs: )20_?000n/, '2000n')
