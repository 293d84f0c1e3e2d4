// The manual's built site, and a portal's listener that serves it.
import { readdirSync } from 'node:fs'
import { join, relative } from 'node:path'
import { createListener } from '../../../gateway/core/listener.ts'
import { serveGuides } from '../../../gateway/portal/guides.ts'
import { buildManualIfChanged, MANUAL_FOLDER } from '../../../host/portal-build.ts'

/** Builds the site if it has changed, and lists its files. */
export async function builtFiles() {
  await buildManualIfChanged()
  return readdirSync(MANUAL_FOLDER, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(MANUAL_FOLDER, join(entry.parentPath, entry.name)))
}

/** Returns the listener's address. */
export async function listenWithGuides(t, folder = MANUAL_FOLDER) {
  const app = createListener({}, { host: '127.0.0.1', url: 'http://127.0.0.1' })
  t.teardown(() => app.close())
  serveGuides(app, folder)
  return app.listen({ host: '127.0.0.1', port: 0 })
}
