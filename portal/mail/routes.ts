/** The screens for e-mail. */
import { isAnyone, type Route } from '../app/router.ts'

export const routes: readonly Route[] = [
  {
    path: '/account/mail',
    isFor: isAnyone,
    guide: 'docs/patients/messages.md',
    load: () => import('./address.tsx'),
  },
  {
    path: '/outbox',
    guide: 'docs/operators/mail.md#the-outbox',
    load: () => import('./outbox.tsx'),
  },
]
