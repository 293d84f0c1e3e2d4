/** The last step: the user stops a node, sees that on the Network page, and reads the chart again. */
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import type { SampleNode } from 'stele/portal'
import { usePath } from '../app/router.ts'
import { useNetwork, usePortal } from '../app/session.ts'
import { resetChart } from '../clinician/open-chart.ts'
import { usePlaces } from '../sharing/sharer.ts'
import { text } from '../text/tour.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Loaded } from '../ui/load.tsx'
import { Note } from '../ui/page.tsx'
import type { NodeState } from './node-state.ts'
import { Done, Task, useDoneWhen } from './parts.tsx'
import { leaveTour, type Progress } from './progress.ts'
import { Refused, useReading } from './record-steps.tsx'
import { useNodeState } from './watch.ts'

const NETWORK_PATH = '/network'

export function StopStep({ step }: Progress): JSX.Element {
  const nodes = useNodeState()
  const places = usePlaces()
  const isOnNetworkPage = usePath() === NETWORK_PATH
  // Only a chart that is opened after this step shows that reading goes on.
  useEffect(() => resetChart, [])
  function show(state: NodeState): JSX.Element {
    if (state.kind !== 'survives') return <NotReady state={state} />
    if (isOnNetworkPage) return <Done step={step}>{text.stop.done(places(state.down))}</Done>
    return (
      <>
        <p>{text.stop.isDown(places(state.down))}</p>
        <div class="actions">
          <NetworkLink />
        </div>
      </>
    )
  }
  return <Loaded load={nodes}>{show}</Loaded>
}

export function NodeDownStep(progress: Progress): JSX.Element {
  const { step, isDone } = progress
  const nodes = useNodeState()
  const reading = useReading()
  useDoneWhen(reading === 'read' && nodes.value?.kind === 'survives', progress)
  function show(state: NodeState): JSX.Element {
    if (isDone) return <End state={state} />
    if (state.kind !== 'survives') return <NotReady state={state} />
    return reading === 'refused' ? <Refused /> : <Task step={step}>{text.nodeDown.task}</Task>
  }
  return <Loaded load={nodes}>{show}</Loaded>
}

/** Says what is needed before the chart can be read with a node down. */
function NotReady({ state }: { readonly state: NodeState }): JSX.Element {
  const { institution } = useNetwork()
  if (state.kind === 'canStop') {
    return (
      <>
        <p>{text.stop.task(institution(state.node.member).name)}</p>
        <Command line={state.node.stop} />
      </>
    )
  }
  if (state.kind === 'tooSmall') {
    return (
      <>
        <p>{text.stop.tooSmall}</p>
        <Finish />
      </>
    )
  }
  return (
    <>
      <Note tone="warning">{text.stop.halted}</Note>
      <Restarts nodes={state.restarts} />
    </>
  )
}

function End({ state }: { readonly state: NodeState }): JSX.Element {
  return (
    <>
      <Note tone="good">{text.nodeDown.done}</Note>
      {'restarts' in state ? <Restarts nodes={state.restarts} /> : <p>{text.nodeDown.allUp}</p>}
      <Finish />
    </>
  )
}

function Restarts({ nodes }: { readonly nodes: readonly SampleNode[] }): JSX.Element {
  const { institution } = useNetwork()
  return (
    <>
      {nodes.map(({ member, start }) => (
        <div key={member} class="stack tight">
          <p>{text.restart(institution(member).name)}</p>
          <Command line={start} />
        </div>
      ))}
    </>
  )
}

function Finish(): JSX.Element {
  const { signOut } = usePortal()
  return (
    <div class="actions">
      <Button kind="primary" onClick={() => leaveTour(signOut)}>
        {text.finish}
      </Button>
    </div>
  )
}

function NetworkLink(): JSX.Element | null {
  if (usePath() === NETWORK_PATH) return null
  return <Button to={NETWORK_PATH}>{text.openNetwork}</Button>
}

function Command({ line }: { readonly line: string }): JSX.Element {
  const copying = useChange('read')
  return (
    <>
      <code class="command">{line}</code>
      <div class="actions">
        <Button onClick={() => copying.run(() => navigator.clipboard.writeText(line))}>
          {copying.state === 'final' ? text.copied : text.copy}
        </Button>
        <NetworkLink />
      </div>
      {copying.state === 'failed' && <ChangeStatus change={copying} />}
    </>
  )
}
