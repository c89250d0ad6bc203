/** The HTML templates and the escapes for untrusted text, which the checker's own output uses, too. */
export { escapeWorkflowCommands, visible } from 'porcupine-ts/base'
export { Html, html, type Part, trusted } from 'porcupine-ts/visualize'
