// A browser never sends the anchor of a link, but keeps it through the redirect after a sign-in.
for (const form of document.querySelectorAll("form.sign-in")) {
  form.addEventListener("submit", () => (form.action = form.action.split("#")[0] + location.hash));
}

// Shows the buttons that copy a block of code. Everything else works without JavaScript.
for (const button of document.querySelectorAll("button.copy")) {
  const code = button.closest("figure").querySelector("code");
  button.hidden = false;
  button.addEventListener("click", async () => {
    try {
      await navigator.clipboard.writeText(code.textContent);
      button.textContent = "Copied";
    } catch {
      // Browsers offer `clipboard` only with https, or on localhost.
      getSelection().selectAllChildren(code);
      button.textContent = document.execCommand("copy") ? "Copied" : "Selected";
    }
    setTimeout(() => (button.textContent = "Copy"), 2000);
  });
}
