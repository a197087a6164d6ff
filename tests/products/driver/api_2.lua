return require("products.driver.definition")(2)
