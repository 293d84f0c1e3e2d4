/** The entry point of viewer.html. */
import { render } from 'preact'
import { Viewer } from './viewer.tsx'
import '../ui/theme.css'
import '../ui/layout.css'
import '../ui/controls.css'

render(<Viewer />, document.getElementById('app')!)
