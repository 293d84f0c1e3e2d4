// Preloaded into a gateway of crashes.long.test.ts, so that a smaller flood overloads it. If the edit
// no longer fits, the gateway refuses no write of that flood, and the test fails.
import { editOnLoad } from '../../helpers/preloads/edit-on-load.js'

const requests = new URL(import.meta.url).searchParams.get('requests')
editOnLoad(/^file:(?!.*node_modules)/, /(?<=const LOAD_LIMITS = \{\s*requests: )\d+/, requests)
