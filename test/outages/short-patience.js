// Preloaded into the second hospital's gateway. It refuses writes once its node has been away for
// two seconds instead of ten. The first hospital's gateway keeps the default.
import { editOnLoad } from '../helpers/edit-on-load.js'

editOnLoad(/\/availability\d*\.[jt]s$/, /(?<=this\.#sinceMs!? +< )\w+/, '2_000')
