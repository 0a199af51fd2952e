package browser

import (
	"fmt"
	"strings"
)

// control returns an expression for the first usable control with this name, in the open dialog if
// there is one. The name is its aria-label, label or text, without shortcut keys.
func control(selector, name string) string {
	return fmt.Sprintf(`[...(document.querySelector("dialog[open]") ?? document).querySelectorAll(%q)].find((e) => {
		const label = e.labels?.[0] ?? e, keys = label.querySelector("kbd")?.textContent ?? "";
		const text = (label.innerText ?? label.textContent).replace(/\s+/g, " ").trim();
		const name = e.ariaLabel ?? (keys && text.endsWith(keys) ? text.slice(0, -keys.length).trim() : text);
		return name === %s && e.checkVisibility() && !e.disabled && e.ariaDisabled !== "true";
	})`, selector, JS(name))
}

const (
	buttons = "button, a[href], summary, input[type=checkbox], input[type=radio]"
	fields  = "input, textarea, select"
)

// settle waits until the page has handled the input, rendered and run its effects.
func (p *Tab) settle() {
	_, _ = p.try(`new Promise((done) => requestAnimationFrame(() => setTimeout(done)))`) // fails if the input caused a navigation
}

// Click waits for a button, link or checkbox with this name, and then focuses and clicks it.
func (p *Tab) Click(name string) {
	p.t.Helper()
	p.click(buttons, name)
}

// Expand is like Click for a button that expands a row. It ignores links with the same name, which may still be loading.
func (p *Tab) Expand(name string) {
	p.t.Helper()
	p.click("button[aria-expanded=false]", name)
}

func (p *Tab) click(selector, name string) {
	p.t.Helper()
	// The click happens after the script has returned, because a navigation could discard the reply.
	p.until("the button "+name, fmt.Sprintf(`((e) => e && (e.focus(), setTimeout(() => e.click())))(%s)`, control(selector, name)))
	p.settle()
}

// Fill waits for a field with this label and types text over its content. In a select, text is the
// option's value.
func (p *Tab) Fill(label, text string) {
	p.t.Helper()
	p.until("the field "+label, fmt.Sprintf(`((e, text) => {
		if (!e) return false;
		e.focus();
		if (e.select) return e.select(), document.execCommand(text ? "insertText" : "delete", false, text), true;
		e.value = text;
		return e.value === text && ["input", "change"].map((type) => e.dispatchEvent(new Event(type, {bubbles: true})));
	})(%s, %s)`, control(fields, label), JS(text)))
	p.settle()
}

// ChooseFiles gives files to the file input with this label.
func (p *Tab) ChooseFiles(label string, files ...string) {
	p.t.Helper()
	input := control("input[type=file]", label)
	p.until("the file input "+label, input)
	var found struct{ Result struct{ ObjectID string } }
	p.Call("Runtime.evaluate", object{"expression": input}, &found)
	p.Call("DOM.setFileInputFiles", object{"objectId": found.Result.ObjectID, "files": files}, nil)
	p.settle()
}

// Value waits for a field with this label and returns its content.
func (p *Tab) Value(label string) string {
	p.t.Helper()
	p.until("the field "+label, control(fields, label))
	return p.Eval(control(fields, label) + ".value")
}

// Paste pastes text at the focus. It does not use the clipboard, which all tabs share.
func (p *Tab) Paste(text string) {
	p.t.Helper()
	p.Eval(fmt.Sprintf(`((text, clipboardData) => {
		clipboardData.setData("text/plain", text);
		const event = new ClipboardEvent("paste", {clipboardData, bubbles: true, cancelable: true});
		if (document.activeElement.dispatchEvent(event)) document.execCommand("insertText", false, text);
	})(%s, new DataTransfer())`, JS(text)))
	p.settle()
}

// Press presses keys, such as "g", "Enter", "Shift+ArrowLeft" and "Control+k".
func (p *Tab) Press(keys ...string) {
	p.t.Helper()
	codes := map[string]int{"Backspace": 8, "Tab": 9, "Enter": 13, "Escape": 27, " ": 32, "End": 35, "Home": 36, "ArrowLeft": 37, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40}
	for _, key := range keys {
		event := object{"type": "keyDown"}
		if modifier, rest, ok := strings.Cut(key, "+"); ok && rest != "" {
			event["modifiers"], key = map[string]int{"Alt": 1, "Control": 2, "Shift": 8}[modifier], rest
		} else if len(key) == 1 {
			event["text"] = key
		} else if key == "Enter" {
			event["text"] = "\r"
		}
		event["key"], event["windowsVirtualKeyCode"] = key, codes[key]
		p.Call("Input.dispatchKeyEvent", event, nil)
		_ = p.browser.call(p.session, "Input.dispatchKeyEvent", object{"type": "keyUp", "key": key, "windowsVirtualKeyCode": codes[key]}, nil) // the key may have caused a navigation
		if key != "Tab" {
			p.settle()
		}
	}
}

// TabTo presses Tab until the control with this name has the focus.
func (p *Tab) TabTo(name string) {
	p.t.Helper()
	target := control(buttons+", "+fields+", [tabindex]", name)
	p.until("the control "+name, target)
	for range 200 {
		if p.Eval(target+` === document.activeElement`) == "true" {
			return
		}
		p.Press("Tab")
	}
	p.t.Fatalf("Tab does not reach %q", name)
}

// HasFocus reports whether the control with this name has the focus.
func (p *Tab) HasFocus(name string) bool {
	p.t.Helper()
	return p.Eval(control(":focus", name)+` !== undefined`) == "true"
}
