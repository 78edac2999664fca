/** A submit handler for a form with a single uncontrolled text field. */

import type { SubmitEventHandler } from 'preact'

export function onTextSubmit(use: (text: string) => void): SubmitEventHandler<HTMLFormElement> {
  return (event) => {
    event.preventDefault()
    use(event.currentTarget.querySelector('input')?.value ?? '')
  }
}
