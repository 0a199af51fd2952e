"""MkDocs hooks that build the site from plain Markdown, so that the pages need nothing that GitHub can't show."""

import re
from itertools import count
from pathlib import Path

from markdown.extensions import toc
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File

PAGE_LINK = re.compile(r"\[([^\]]+)\]\(([\w/.-]+\.md)\)")
REFERENCE_LIST = re.compile(r"^(?:Reference:|## Reference)\n\n((?:.+\n)+)", re.MULTILINE)
GENERATED = ("api/", "cli/", "cli.md", "errors.md", "monitoring/metrics.md")
MOVED_PAGES = Path(__file__).with_name("moved-pages.txt")

# Only a script can keep the URL's fragment, so the refresh is just for browsers that don't run scripts.
REDIRECT = """<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>This page has moved</title>
<link rel="canonical" href="{url}">
<script>location.replace("{url}" + location.search + location.hash)</script>
<noscript><meta http-equiv="refresh" content="0; url={url}"></noscript>
<p>This page has <a href="{url}">moved</a>.</p>
</html>
"""


def on_config(config):
    """Make a group from each section of the index. A page goes into the first section that links to it."""
    docs = Path(config.docs_dir)
    seen = set()

    def entries(text, prefix=""):
        for title, page in PAGE_LINK.findall(text):
            if page.startswith(prefix) and page not in seen:
                seen.add(page)
                if page == "api.md":  # this page is the index of docs/api
                    yield {title: [{"Conventions": page}, *entries((docs / page).read_text("utf-8"), "api/")]}
                elif page == "cli.md":
                    yield {title: [{"Overview": page}, *entries((docs / page).read_text("utf-8"), "cli/")]}
                else:
                    yield {title.replace("`", ""): page}

    config.nav = [{"Home": "README.md"}]
    for section in (docs / "README.md").read_text("utf-8").split("\n## ")[1:]:
        title, _, text = section.partition("\n")
        if pages := list(entries(text)):
            config.nav.append({title: pages})


def on_page_markdown(markdown, page, config, **_):
    """Rank guides first and generated pages last in search results, and read tables as GitHub does."""
    if page.file.src_uri.startswith(GENERATED):
        page.meta["search"] = {"boost": 0.15}
    elif page.file.src_uri in reference_pages(Path(config.docs_dir)):
        page.meta["search"] = {"boost": 0.6}
    # GitHub needs a backslash before a pipe in a table's code span, and Python-Markdown would print it.
    return re.sub(r"(?m)^\|.*", lambda row: re.sub(r"`[^`]*`", unescape_pipes, row[0]), markdown)


def reference_pages(docs: Path) -> set[str]:
    """Return the pages that the index lists below a "Reference" label or heading."""
    lists = REFERENCE_LIST.findall((docs / "README.md").read_text("utf-8"))
    return {page for _, page in PAGE_LINK.findall("".join(lists))}


def on_post_build(config: MkDocsConfig) -> None:
    """Write a redirect at the former URL of each page that has moved."""
    for line in MOVED_PAGES.read_text("utf-8").splitlines():
        if not line or line.startswith("#"):
            continue

        former, current = (
            File(page, config.docs_dir, config.site_dir, config.use_directory_urls) for page in line.split()
        )
        redirect = Path(former.abs_dest_path)
        if redirect.exists():
            raise PluginError(f"can't redirect from {former.src_uri}, because another page has the URL {former.url}")

        # A former URL, such as keys/, can also be the folder of other pages.
        redirect.parent.mkdir(parents=True, exist_ok=True)
        redirect.write_text(REDIRECT.format(url=current.url_relative_to(former)), "utf-8")


def unescape_pipes(code):
    return code[0].replace("\\|", "|")


def unique_anchor(anchor, taken):
    """Number a repeated heading as GitHub does: name-1, where Python-Markdown would write name_1."""
    anchor = next(name for n in count() if (name := f"{anchor}-{n}" if n else anchor) not in taken)
    taken.add(anchor)
    return anchor


toc.unique = unique_anchor
