// Preloaded into the commands of founding.long.test.ts. Each message of a newcomer waits for the
// inviter's next call, which then comes five times a second instead of once.
import { editOnLoad } from '../../helpers/preloads/edit-on-load.js'

editOnLoad(/\/(?:invite|network)\d*\.[jt]s$/, /(?<=\.then\(serve, failed\), )(?:1000|1e3)/, '200')
