/** Steps within one screen that the browser's Back button undoes. The history gets only a number. */
import { useEffect, useState } from 'preact/hooks'

export function useSteps<T>(): { readonly current: T | undefined; push(value: T): void } {
  const [steps, setSteps] = useState<readonly { mark: number; value: T }[]>([])
  useEffect(() => {
    const goBack = ({ state }: PopStateEvent): void =>
      setSteps((all) => all.slice(0, all.findIndex(({ mark }) => mark === state) + 1))
    addEventListener('popstate', goBack)
    return () => removeEventListener('popstate', goBack)
  }, [])
  return {
    current: steps.at(-1)?.value,
    push(value) {
      const mark = Math.random()
      history.pushState(mark, '')
      setSteps((all) => [...all, { mark, value }])
    },
  }
}
