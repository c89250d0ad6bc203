/** The script that all pages share, and the markup that it works on. Each page is complete without it. */
import { type Html, html, trusted } from '../../format/html.ts'
import { policyFor } from './program.ts'

/**
 * `navigator.clipboard` is forbidden over plain HTTP and on sandboxed pages. The browser's history keeps the sections
 * that the reader has toggled. They are known by their headings, whose counts change while a campaign runs.
 */
export const pageScript = trusted(`<script>
for (const button of document.querySelectorAll('.repeat button')) {
  button.hidden = false
  button.onclick = () => {
    getSelection().selectAllChildren(button.previousElementSibling)
    button.textContent = document.execCommand('copy') ? 'Copied' : 'Press Ctrl+C'
    setTimeout(() => (button.textContent = 'Copy'), 2000)
  }
}
if (document.querySelector('meta[name=running]')) {
  const sections = [...document.querySelectorAll('details')]
  const nameOf = (section) => section.firstChild.textContent.replace(/:.*|[0-9,]+|s\\b/g, '')
  for (const section of sections) section.open = history.state?.[nameOf(section)] ?? section.open
  setInterval(() => {
    if (document.querySelector(':focus-visible') || !getSelection().isCollapsed) return
    history.replaceState(Object.fromEntries(sections.map((section) => [nameOf(section), section.open])), '')
    location.reload()
  }, 5000)
}
</script>`)

/** Allows that script in a Content-Security-Policy. */
export const pageScriptSource = policyFor(pageScript.markup)

/** Without the script, a click selects the whole command. */
export function commandBox(command: string | Html): Html {
  const lines = typeof command === 'string' ? command.split('\n') : [command]
  return html`<div class="repeat"><pre>${lines.map((line, at) => (at === 0 ? line : html`\n${line}`))}</pre><button type="button" hidden>Copy</button></div>`
}
