-- The web site's database and account, as they are before any test.
DROP DATABASE IF EXISTS shop;
CREATE DATABASE shop;
CREATE TABLE shop.products (id INT PRIMARY KEY, name VARCHAR(20) NOT NULL);
INSERT INTO shop.products VALUES (1, 'kettle'), (2, 'lamp'), (3, 'chair');
CREATE TABLE shop.visits (id BIGINT AUTO_INCREMENT PRIMARY KEY, path VARCHAR(200) NOT NULL);

CREATE OR REPLACE USER shop IDENTIFIED BY 'lab-shop';
GRANT SELECT, INSERT ON shop.* TO shop;
