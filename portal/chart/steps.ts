/** Steps within one screen that the browser's Back button undoes. The history gets only a number. */
import { useEffect, useState } from 'preact/hooks'

interface Steps<T> {
  readonly all: readonly { readonly mark: number; readonly value: T }[]
  readonly current: T | undefined
  push(value: T): void
}

export function useSteps<T>(): Steps<T> {
  const [steps, setSteps] = useState<Steps<T>['all']>([])
  useEffect(() => {
    const goBack = ({ state }: PopStateEvent): void =>
      setSteps((all) => all.slice(0, all.findIndex(({ mark }) => mark === state) + 1))
    addEventListener('popstate', goBack)
    return () => removeEventListener('popstate', goBack)
  }, [])
  return {
    all: steps,
    current: steps.at(-1)?.value,
    push(value) {
      const mark = Math.random()
      history.pushState(mark, '')
      setSteps((all) => [...all, { mark, value }])
    },
  }
}
