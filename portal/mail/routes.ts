/** The screens for e-mail. */
import { isAnyone, type Route } from '../app/router.ts'

export const routes: readonly Route[] = [
  { path: '/account/mail', isFor: isAnyone, load: () => import('./address.tsx') },
  { path: '/outbox', load: () => import('./outbox.tsx') },
]
