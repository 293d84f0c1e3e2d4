/** All routes. Each folder of screens lists its own in `routes.ts`. */
import { useAddOns } from './add-on.ts'
import type { Route } from './router.ts'
import type { Session } from './session.ts'

const CORE_ROUTES: readonly Route[] = Object.values(
  import.meta.glob<readonly Route[]>('../*/routes.ts', { eager: true, import: 'routes' }),
).flat()

export const useRoutes = (): Route[] => [
  ...CORE_ROUTES,
  ...useAddOns().flatMap(({ routes }) => routes),
]

export type MenuItem = NonNullable<Route['menu']> & { readonly path: string }

/** A phone's bar has room for these and "More". */
export const BAR_ITEMS = 4

const isOn = ({ features }: Session, feature: Route['feature']): boolean =>
  feature === undefined || (features?.includes(feature) ?? true)

export const menuOf = (routes: readonly Route[], session: Session): MenuItem[] =>
  routes
    .flatMap(({ path, menu, isFor, feature }) =>
      menu !== undefined && isFor?.(session) === true && isOn(session, feature)
        ? [{ ...menu, path }]
        : [],
    )
    .sort((a, b) => a.order - b.order)
