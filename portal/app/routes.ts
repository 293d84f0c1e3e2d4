/** The screens of the frame itself. */
import { isAnyone, type Route } from './router.ts'

export const routes: readonly Route[] = [
  { path: '/more', forWard: true, isFor: isAnyone, load: () => import('./more.tsx') },
]
