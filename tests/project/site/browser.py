"""browser.py SITE: checks the links of the built manual, then reads and searches it in Chromium, without a network."""
import os
import shutil
import sys
import unittest
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.support.wait import WebDriverWait

SITE = Path(sys.argv.pop()).resolve()
DOCS = Path(os.environ["OPSHOST_SOURCE"], "docs")
PATIENCE = 120


class Page(HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.ids, self.links, self.loaded, self.menu = set(), set(), set(), set()
        self.feed(path.read_text("utf-8"))

    def handle_starttag(self, tag, attrs):
        attrs = dict(attrs)
        self.ids.add(attrs.get("id"))
        if url := attrs.get("href") or attrs.get("src"):
            (self.links if tag == "a" else self.loaded).add(url)
            if "md-nav__link" in attrs.get("class", ""):
                self.menu.add(url)


class Files(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.pages = {path: Page(path) for path in SITE.rglob("*.html") if path.name != "404.html"}

    def test_every_page_is_in_the_navigation(self):
        expected = {str(page.relative_to(DOCS).with_suffix(".html")) for page in DOCS.rglob("*.md")} - {"README.html"}
        self.assertEqual(expected - self.pages[SITE / "index.html"].menu, set())

    def test_links_and_anchors_exist_and_nothing_is_loaded_from_elsewhere(self):
        broken = []
        for path, page in self.pages.items():
            for link in page.loaded | {link for link in page.links if not urlsplit(link).scheme}:
                url = urlsplit(link)
                target = Path(os.path.normpath(path.parent / unquote(url.path))) if url.path else path
                if url.netloc or not target.is_file():
                    broken.append((path, link))
                elif url.fragment and unquote(url.fragment) not in self.pages[target].ids:
                    broken.append((path, link))
        self.assertEqual(broken, [])


class Browser(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        options = webdriver.ChromeOptions()
        for argument in ("--headless", "--window-size=1400,1000", "--host-resolver-rules=MAP * ~NOTFOUND"):
            options.add_argument(argument)
        if os.geteuid() == 0:
            options.add_argument("--no-sandbox")  # Chromium's sandbox does not support root
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
        cls.browser = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        cls.addClassCleanup(cls.browser.quit)

    def tearDown(self):
        self.assertEqual(self.browser.get_log("browser"), [])

    def find(self, selector):
        return self.browser.find_element(By.CSS_SELECTOR, selector)

    def wait(self, condition, message):
        return WebDriverWait(self.browser, PATIENCE).until(lambda _: condition(), message)

    def picture(self, name):
        if folder := os.environ.get("SCREENSHOTS"):
            self.browser.save_screenshot(f"{folder}/{name}.png")

    def search(self, query, page):
        """Types the query, and opens the result on that page. It must be among the first five pages."""
        self.browser.get((SITE / "start/tutorial.html").as_uri())
        self.find(".md-search__input").click()
        self.find(".md-search__input").send_keys(query)
        link = f'.md-search-result__item:nth-child(-n+5) > a[href*="/{page}"]'
        self.wait(lambda: self.find(link).is_displayed(), f"{query} does not find {page}")
        self.picture("search-" + Path(page).stem)
        self.find(link).click()
        self.wait(lambda: page in self.browser.current_url, f"the result does not open {page}")

    def test_search_for_a_word(self):
        self.search("rollback", "reference/help/rollback.html")

    def test_search_for_the_term_of_other_tools(self):
        self.search("dry run", "start/tutorial.html")

    def test_search_for_a_procedure(self):
        self.search("mysql_ha.switchover", "reference/procedures/mysql_ha.html")

    def test_search_for_an_option(self):
        self.search("--record-hide", "reference/commands.html")

    def test_search_in_chinese(self):
        self.search("天擎", "libraries/tianqing.zh.html")

    def test_the_tabs_and_a_link_that_leaves_the_manual(self):
        self.browser.get((SITE / "index.html").as_uri())
        self.picture("index")
        tabs = [tab.text for tab in self.browser.find_elements(By.CSS_SELECTOR, ".md-tabs__link")]
        self.assertEqual(tabs, ["Manual", "Start", "Guides", "Libraries", "Reference", "Internals"])
        self.browser.get(self.find('article a[href$="CHANGELOG.html"]').get_attribute("href"))
        self.assertIn("0.4.0", self.find("article").text)


unittest.main()
