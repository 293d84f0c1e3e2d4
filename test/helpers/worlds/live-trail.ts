// The real trail over a stand-in node whose database has no archives.
import { Trail } from '../../../node/trail/trail.ts'

export function liveTrail({ world, store }, office?) {
  const rows = () => {
    const view = world.rows()
    return view.pages ? view : { get: () => undefined, async *pages() {}, ...view }
  }
  const ports = { world: { rows, read: (use) => use(rows()) }, store, office }
  return new Trail({ dataDir: 'never opened' }, ports)
}
