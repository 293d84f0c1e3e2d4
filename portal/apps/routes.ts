/** Where a SMART application sends a person for her approval. */
import { isAnyone, type Route } from '../app/router.ts'

export const routes: readonly Route[] = [
  { path: '/connect', isFor: isAnyone, load: () => import('./connect.tsx') },
]
