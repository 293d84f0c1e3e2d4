/** SIGHUP: a service reads its certificates again, and keeps running whatever it finds. */
import type { Logger } from '../primitives/ports.ts'

/** Undefined outside a service, so that commands and SDK users collect nothing. */
let reloads: { readonly name: string; readonly reload: () => object }[] | undefined

/** `reload` returns fields for the log. If it throws, it must have changed nothing. */
export function onReload(name: string, reload: () => object): void {
  reloads?.push({ name, reload })
}

/** Call it once, before the listeners and connections are created. */
export function reloadOnHangup(logger: Logger): void {
  const all: NonNullable<typeof reloads> = (reloads = [])
  process.on('SIGHUP', () => {
    if (all.length === 0) logger.info({ event: 'tls-reload' }, 'no certificates to reload')
    for (const { name, reload } of all) {
      const fields = { event: 'tls-reload', name }
      try {
        logger.info({ ...fields, ...reload() }, 'certificates reloaded')
      } catch (error) {
        logger.error({ ...fields, error }, 'certificates not reloaded; the old ones stay in use')
      }
    }
  })
}
